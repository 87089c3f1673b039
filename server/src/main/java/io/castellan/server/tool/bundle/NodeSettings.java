package io.castellan.server.tool.bundle;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigFileCharsetDecoder;
import io.castellan.server.config.ConfigSecrets;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.PortOffset;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.config.env.ServerConfigFromEnvVars;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a node from all their sources. No file is copied, because a comment or a stray
 * line may hold a secret: each is parsed, and written again without them.
 */
final class NodeSettings {
  private static final Pattern PUBLIC_PROPERTY =
      Pattern.compile(
          "castellan\\.(version|(log|metrics|sample|default|console\\.default)\\..*|\\w+File|daemon\\.(home|zooCfg|serverProperties|pidFile))|(io\\.netty|java|jdk|file|log4j2?|logback|com\\.sun\\.management|kafka\\.logs|zookeeper\\.log)\\..*");
  private static final Pattern PUBLIC_AMQP_KEY =
      Pattern.compile(
          "(?!.*(pass|secret|token|\\.key$))((listeners|(web_)?(mqtt|stomp)|ssl_options|tcp_listen_options|log|prometheus|distribution|definitions|loopback_users|auth_mechanisms|auth_backends|vm_memory_high_watermark|disk_free_limit|management\\.(tcp|ssl|path_prefix)|cluster_formation\\.(classic_config|dns|peer_discovery_backend))(\\..*)?|cluster_(name|partition_handling)|default_(user|vhost|queue_type)|heartbeat|port|load_definitions|[a-z_.]+_(max|size|timeout|interval|limit|ip))");
  private static final Pattern OWN_VARIABLE =
      Pattern.compile(
          "(CASTELLAN|KAFKA(_CFG)?|ZOO(KEEPER)?|RABBITMQ|SCHEMA_REGISTRY|JAVA|JDK|JMX|LOG)_(\\w+)");
  private static final Pattern CONF_SETTING =
      Pattern.compile("(?m)^\\h*([\\w.-]+)\\h*=\\h*('.*'|[^#\\n]*)");
  private static final Pattern ERLANG_SETTING =
      Pattern.compile("\\{\\s*([a-z_]+)\\s*,\\s*(?:<<)?(\"[^\"]*\"|[\\w.]+)(?:>>)?\\s*}");
  private static final Pattern LISTENER = Pattern.compile("([\\w-]+)://([^,]*:[1-9]\\d{0,4})");
  private static final Pattern JAAS_SECTION =
      Pattern.compile("([\\w.-]+)\\s*\\{\\s*([\\w.]+LoginModule)\\s");

  private final LocalNode node;
  private final Redactor redactor;
  private final Map<String, String> kafka = new HashMap<>();
  private final Map<String, String> zooKeeper = new HashMap<>();
  private final List<Map.Entry<String, String>> texts = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private @Nullable AmqpConfig amqp;

  /** Reads what it can, and teaches the redactor the secrets. */
  NodeSettings(LocalNode node, Redactor redactor) {
    this.node = node;
    this.redactor = redactor;
    readProcess();
    read(
        node.file(LocalNode.ZOO_CFG),
        file -> zooKeeper.putAll(show(file, ConfigSecrets::readZooKeeper)));
    read(
        node.file(LocalNode.SERVER_PROPERTIES),
        file -> kafka.putAll(show(file, ConfigSecrets::readKafka)));
    if (node.isFromEnv()) {
      attempt(this::readVariables);
    }
    Map<String, String> overrides = LocalNode.pairs(node.values("--override").stream());
    show("overrides.properties", overrides, ConfigSecrets::isPublic);
    kafka.putAll(overrides);
    attempt(() -> kafka.putAll(ConfigSecrets.resolve(Map.copyOf(kafka), node.environment())));
    redactor.learn(kafka);
    read(path("dynamicConfigFile"), file -> show(file, ConfigSecrets::readZooKeeper));
    read(
        file("--schema-registry-properties", SchemaRegistryConfig.FILE),
        file -> show(file, ConfigSecrets::readKafka));
    read(path("castellan.console.command.config"), file -> show(file, ConfigSecrets::readKafka));
    read(path("java.security.auth.login.config"), this::readJaas);
    attempt(this::readAmqp);
    for (Map<String, String> source :
        List.of(zooKeeper, node.systemProperties(), node.environment())) {
      source.forEach((key, value) -> {
        if (key.matches(".*(passwordPath|PASSWORDS?_FILE)")) {
          read(node.directory().resolve(value), file -> redactor.learn(text(file)));
        }
      });
    }
  }

  LocalNode node() {
    return node;
  }

  @Nullable AmqpConfig amqp() {
    return amqp;
  }

  boolean hasKafka() {
    return !kafka.isEmpty();
  }

  /** Returns a setting of the broker, of ZooKeeper or of the JVM; empty if it is not set. */
  String get(String key) {
    return get(key, "");
  }

  String get(String key, String fallback) {
    return kafka
        .getOrDefault(
            key, zooKeeper.getOrDefault(key, node.systemProperties().getOrDefault(key, fallback)))
        .strip();
  }

  @Nullable Path path(String key) {
    return get(key).isEmpty()
        ? null
        : node.directory().resolve(get(key).replaceFirst("^=?(file:)?", ""));
  }

  /** Returns the address of the broker's first listener for clients with a security protocol. */
  Optional<HostPort> listener(String protocol) {
    Map<String, String> protocols =
        LocalNode.pairs(
            Stream.of(get("listener.security.protocol.map").replace(':', '=').split(",")));
    List<String> internal = List.of(get("controller.listener.names").split("\\s*,\\s*"));
    return LISTENER
        .matcher(get("listeners", "PLAINTEXT://:9092"))
        .results()
        .filter(found ->
            !internal.contains(found.group(1))
                && protocols
                    .getOrDefault(found.group(1), found.group(1))
                    .equalsIgnoreCase(protocol))
        .findFirst()
        .map(found ->
            HostPort.parse(
                "listeners", MetricsCollector.connectable(found.group(2), "127.0.0.1"), 0));
  }

  /** Returns the data directories, grouped as {@code castellan inspect} takes them. */
  List<List<Path>> dataDirectories() {
    List<List<Path>> groups = new ArrayList<>();
    if (!get("dataDir").isEmpty()) {
      groups.add(
          List.of(
              dataPath(get("dataDir")),
              dataPath(zooKeeper.getOrDefault("dataLogDir", get("dataDir")))));
    }
    if (hasKafka()) {
      String dirs =
          kafka.getOrDefault(
              "log.dirs",
              kafka.getOrDefault("log.dir", ConfigTable.broker().get("log.dir").defaultText()));
      Stream.of((dirs + "," + get("metadata.log.dir")).split(","))
          .map(String::strip)
          .filter(dir -> !dir.isEmpty())
          .distinct()
          .forEach(dir -> groups.add(List.of(dataPath(dir))));
    } else if (amqp != null) {
      groups.add(List.of(node.directory().resolve(amqp.dataDir())));
    }
    return groups;
  }

  /**
   * The relative paths of the sample configs may also be beside the file, or in the installation.
   */
  private Path dataPath(String path) {
    Path plain = node.directory().resolve(path);
    Path samples = path("castellan.sample.dir");
    return Files.exists(plain) || samples == null || !path.startsWith("data/")
        ? plain
        : Stream.concat(configDirectories(), Stream.of(samples))
            .map(base -> base.resolve(path))
            .filter(Files::exists)
            .findFirst()
            .orElse(plain);
  }

  Stream<Path> configDirectories() {
    return Stream.of(LocalNode.SERVER_PROPERTIES, LocalNode.ZOO_CFG)
        .flatMap(option -> Stream.ofNullable(node.file(option)))
        .map(file -> file.resolveSibling(""));
  }

  void addTo(BundleArchive archive) throws IOException {
    for (Map.Entry<String, String> text : texts) {
      archive.write(node.name() + "/config/" + text.getKey(), text.getValue());
    }
    failures.forEach(failure -> archive.missing(node.name() + "/config", failure));
  }

  private void readProcess() {
    if (node.pid() != null && node.environment().isEmpty()) {
      failures.add("the environment cannot be read. That needs Linux, and the server's user");
    }
    redactor.learn(node.environment());
    StringBuilder text = new StringBuilder();
    new TreeMap<>(node.environment())
        .forEach((name, value) -> {
          Matcher own = OWN_VARIABLE.matcher(name);
          if (own.matches()) {
            boolean isPublic =
                name.matches(".*_(HOME|DIR|BASE|PORT|NODENAME)")
                    || ConfigSecrets.isPublic(
                        own.group(4).toLowerCase(Locale.ROOT).replace('_', '.'));
            text.append(name)
                .append('=')
                .append(isPublic ? Redactor.hideLikely(value) : Redactor.HIDDEN)
                .append('\n');
          }
        });
    texts.add(Map.entry("environment.txt", text.toString()));
    node.arguments().forEach(redactor::learnEmbedded);
    String options =
        node.arguments().stream()
            .filter(option -> option.matches("-(X|javaagent|agent).*|--[a-z-]+"))
            .map(option ->
                option.replaceFirst("=(?![\\d.]+[kmgKMG]?$).*", "=" + Redactor.HIDDEN) + "\n")
            .collect(Collectors.joining());
    texts.add(
        Map.entry(
            "jvm.txt",
            options
                + redactor.settings(
                    node.systemProperties(),
                    key ->
                        ConfigSecrets.isPublic(key)
                            || (PUBLIC_PROPERTY.matcher(key).matches()
                                && !Redactor.isSecretName(key)))));
  }

  private void readVariables() {
    var variables =
        ServerConfigFromEnvVars.read(
            node.environment(), node.values("--override"), node.systemProperties(), Path.of("/"));
    if (variables.zooKeeper() != null) {
      zooKeeper.putAll(variables.zooKeeper().values());
      show("zoo.cfg", zooKeeper, ConfigSecrets::isPublic);
    }
    if (variables.broker() != null) {
      kafka.putAll(variables.broker().values());
      show("server.properties", kafka, ConfigSecrets::isPublic);
    }
  }

  private void readJaas(Path file) {
    String text = text(file);
    redactor.learnEmbedded(text);
    texts.add(
        Map.entry(
            "jaas.txt",
            JAAS_SECTION
                .matcher(text)
                .results()
                .map(section -> section.group(1) + ": " + section.group(2) + "\n")
                .collect(Collectors.joining())));
  }

  private boolean isTurnedOn(String protocol) {
    return node.arguments().contains("--" + protocol)
        || Boolean.parseBoolean(get("castellan." + protocol + ".enable"));
  }

  private void readAmqp() {
    Path main = file(LocalNode.RABBITMQ_CONF, "castellan.amqp.config.file");
    if (main == null
        && !node.isAmqpOnly()
        && Stream.of("amqp", "mqtt", "stomp").noneMatch(this::isTurnedOn)) {
      return;
    }
    read(main, this::readAmqpFile); // Also if it is invalid.
    Map<String, String> variables =
        new HashMap<>(AmqpConfig.withOffset(node.environment(), node.portOffset()));
    AmqpConfig config;
    if (hasKafka()) {
      Path data = dataDirectories().get(get("dataDir").isEmpty() ? 0 : 1).get(0);
      if (!node.isFromEnv()) {
        variables.put("SYS_PREFIX", data.toString()); // As in ServerConfig.withBrokersAmqp
      }
      if (main != null) {
        variables.put("CASTELLAN_CONF_DIR", main.resolveSibling("").toString());
      }
      config = AmqpConfig.besideBroker(main, data, variables);
    } else {
      config = main == null ? AmqpConfig.load(variables) : AmqpConfig.load(main, variables);
    }
    amqp = config;
    Stream.of(
            config.defaultPassword(),
            config.anonymousPassword(),
            requireNonNullElse(config.cookie(), ""))
        .filter(secret -> !secret.equals("guest"))
        .forEach(redactor::learn);
    config.configFiles().stream()
        .filter(file -> !file.equals(main))
        .forEach(file -> read(file, this::readAmqpFile));
    config.definitions().forEach(path -> read(path, this::learnDefinitions));
    if (Files.isReadable(config.cookieFile())) {
      redactor.learn(text(config.cookieFile()));
    }
  }

  private void learnDefinitions(Path path) {
    File[] children = path.toFile().listFiles(File::isFile);
    for (File file : children == null ? new File[] {path.toFile()} : children) {
      redactor.learnEmbedded(text(file.toPath()));
    }
  }

  private void readAmqpFile(Path file) {
    String text = text(file);
    redactor.learnEmbedded(text);
    Matcher settings =
        file.toString().endsWith(".config")
            ? ERLANG_SETTING.matcher(text.replaceAll("%.*", ""))
            : CONF_SETTING.matcher(text);
    show(
        String.valueOf(file.getFileName()),
        LocalNode.pairs(
            settings.results().map(found -> found.group(1) + "=" + found.group(2).strip())),
        PUBLIC_AMQP_KEY.asMatchPredicate());
  }

  private @Nullable Path file(String option, String key) {
    Path named = node.file(option);
    return named != null ? named : path(key);
  }

  private Map<String, String> show(
      Path file, BiFunction<Path, PortOffset, Map<String, String>> parser) {
    redactor.learnEmbedded(text(file));
    Map<String, String> values = parser.apply(file, node.portOffset());
    show(String.valueOf(file.getFileName()), values, ConfigSecrets::isPublic);
    return values;
  }

  private void show(String name, Map<String, String> values, Predicate<String> isPublic) {
    if (!values.isEmpty()) {
      texts.add(Map.entry(name, redactor.settings(values, isPublic)));
    }
  }

  private void read(@Nullable Path file, Consumer<Path> reader) {
    if (file != null) {
      attempt(() -> reader.accept(file));
    }
  }

  private void attempt(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      failures.add(BundleArchive.reason(e));
    }
  }

  private static String text(Path file) {
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      throw new ConfigException(file + " is not a regular file");
    }
    return ConfigFileCharsetDecoder.read(file).lines().stream()
        .map(ConfigFileCharsetDecoder.Line::text)
        .collect(Collectors.joining("\n"));
  }
}
