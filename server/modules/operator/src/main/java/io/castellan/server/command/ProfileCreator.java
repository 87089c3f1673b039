package io.castellan.server.command;

import static io.castellan.server.config.ClientProperties.PROTOCOL;
import static io.castellan.server.config.ClientProperties.SERVERS;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.CommandLineParser;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.PasswordOptions;
import io.castellan.server.cli.Profiles;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ClientProperties;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.kafkaclient.KafkaClientSaslLoginFactory;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code castellan profile create}. */
@Command(
    name = "create",
    description =
        "Writes a profile that only you can read, from options or a file of client properties.")
final class ProfileCreator implements CommandAction {
  private static final String MECHANISM = "sasl.mechanism";
  private static final String REGISTRY = "schema.registry.url";
  private static final String CONSOLE = "castellan.console.url";
  private static final List<String> MECHANISMS = List.of("SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN");

  @Parameters(paramLabel = "NAME", description = "The profile's name")
  String name = "";

  @Option(
      names = "--bootstrap-server",
      paramLabel = "HOST:PORT,…",
      description = "One or more brokers")
  @Nullable String servers;

  @Option(
      names = {"--from", "--command-config"},
      paramLabel = "FILE",
      description = "Import these client properties. The other options override them")
  @Nullable Path imported;

  @Option(names = "--tls", description = "Use TLS, and trust the authorities that Java trusts")
  boolean tls;

  @Option(
      names = "--ca-file",
      paramLabel = "FILE",
      description = "Use TLS, and trust the certificates in this PEM file")
  @Nullable Path authority;

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "Use TLS, with the client's private key and certificates in this PEM file")
  @Nullable Path identity;

  @Option(
      names = "--user",
      paramLabel = "USER",
      description = "Log in with SASL. Asks for the password on a terminal")
  @Nullable String user;

  @Mixin PasswordOptions password = new PasswordOptions();

  @Option(
      names = "--mechanism",
      paramLabel = "MECHANISM",
      description = "SCRAM-SHA-512 (the default), SCRAM-SHA-256 or PLAIN")
  @Nullable String mechanism;

  @Option(
      names = "--schema-registry",
      paramLabel = "URL",
      description = "The cluster's schema registry")
  @Nullable String registry;

  @Option(names = "--console", paramLabel = "URL", description = "The cluster's web console")
  @Nullable String console;

  @Option(
      names = "--http-login",
      description = "Also log in to the registry and the console as --user")
  boolean httpLogin;

  @Option(names = "--use", description = "Make it the current profile")
  boolean use;

  @Option(names = "--replace", description = "Replace a profile of this name")
  boolean replace;

  private final Map<String, String> entries = new TreeMap<>();

  @Override
  public int run(Invocation call) throws IOException {
    if (user == null && (mechanism != null || httpLogin || password.isGiven())) {
      throw new ConfigException("A password, --mechanism and --http-login need --user");
    }
    Profiles profiles = new Profiles(call.environment());
    if (Files.exists(profiles.file(name)) && !replace) {
      throw new IOException("Profile " + name + " exists already. Add --replace to replace it");
    }
    if (imported != null) {
      entries.putAll(
          ClientProperties.read(imported, call.environment(), call.terminal()::notice).written());
      // A profile is used from any directory.
      entries.replaceAll((key, value) ->
          key.endsWith(".location") && !value.isBlank() && !value.contains("${")
              ? Path.of(value).toAbsolutePath().toString()
              : value);
    }
    setAddresses(call);
    setTls();
    if (user != null) {
      setLogin(user, call.terminal());
    }
    KafkaClientSecurityConfig security =
        ClientProperties.of(entries, call.environment()).security();
    if (security.tls() != null) {
      var _ = TlsContext.open(security.tls());
    }
    if (security.jaas() != null) {
      KafkaClientSaslLoginFactory.check(security);
    }
    Path file = replace ? profiles.replace(name, entries) : profiles.create(name, entries);
    call.terminal().print("Saved profile " + name + " in " + file + ".");
    if (use) {
      ProfileCommand.use(name, call);
    }
    return 0;
  }

  private void setAddresses(Invocation call) {
    if (servers != null) {
      // Apache's clients have no default port.
      entries.put(
          SERVERS,
          String.join(
              ",", CommandLineParser.brokers(servers).stream().map(HostPort::toString).toList()));
    }
    String listed =
        ClientProperties.of(entries, call.environment()).values().getOrDefault(SERVERS, "");
    if (listed.isBlank()) {
      throw new ConfigException(
          "Give --bootstrap-server, or --from with a file that has " + SERVERS);
    }
    CommandLineParser.brokers(SERVERS, listed);
    setUrl(REGISTRY, "--schema-registry", registry);
    setUrl(CONSOLE, "--console", console);
  }

  private void setUrl(String key, String option, @Nullable String url) {
    if (url != null) {
      if (!url.matches("https?://[^@\\s:/][^@\\s]*")) {
        throw new ConfigException(option + " must be http[s]://HOST:PORT, without a login");
      }
      entries.put(key, url);
    }
  }

  private void setTls() {
    String before = entries.getOrDefault(PROTOCOL, "").toUpperCase(Locale.ROOT);
    if (tls || authority != null || identity != null || user != null) {
      boolean encrypts = tls || authority != null || identity != null || before.endsWith("SSL");
      entries.put(
          PROTOCOL,
          (user != null || before.startsWith("SASL") ? "SASL_" : "")
              + (encrypts ? "SSL" : "PLAINTEXT"));
    }
    setStore("ssl.truststore.", authority);
    setStore("ssl.keystore.", identity);
    if (registry != null && registry.startsWith("https:")) {
      setStore("schema.registry.ssl.truststore.", authority);
    }
  }

  private void setStore(String prefix, @Nullable Path pem) {
    if (pem != null) {
      if (Files.exists(pem)
          && (!Files.isRegularFile(pem)
              || pem.startsWith("/dev/fd")
              || pem.equals(Path.of("/dev/stdin")))) {
        throw new ConfigException(
            pem + " is not a regular file. A profile saves the path, and reads the file each time");
      }
      entries.keySet().removeIf(key -> key.startsWith(prefix));
      entries.put(prefix + "type", "PEM");
      entries.put(prefix + "location", pem.toAbsolutePath().toString());
    }
  }

  private void setLogin(String login, Terminal terminal) throws IOException {
    String chosen =
        Objects.requireNonNullElse(mechanism, entries.getOrDefault(MECHANISM, MECHANISMS.get(0)))
            .toUpperCase(Locale.ROOT);
    if (!MECHANISMS.contains(chosen)) {
      throw new ConfigException(
          "--mechanism must be one of " + MECHANISMS + ". Import other logins with --from");
    } else if (login.isBlank()) {
      throw new ConfigException("--user is empty");
    } else if (httpLogin && !entries.containsKey(REGISTRY) && !entries.containsKey(CONSOLE)) {
      throw new ConfigException("--http-login needs --schema-registry or --console");
    }
    String secret = password.read(terminal, login);
    entries.put(MECHANISM, chosen);
    entries.put(
        "sasl.jaas.config",
        "org.apache.kafka.common.security.%sLoginModule required username=%s password=%s;"
            .formatted(
                chosen.equals("PLAIN") ? "plain.Plain" : "scram.Scram",
                quote(login),
                quote(secret)));
    if (httpLogin && entries.containsKey(REGISTRY)) {
      entries.put("basic.auth.credentials.source", "USER_INFO");
      entries.put("basic.auth.user.info", login + ":" + secret);
    }
    if (httpLogin && entries.containsKey(CONSOLE)) {
      entries.put("castellan.console.user.info", login + ":" + secret);
    }
  }

  private static String quote(String value) {
    return '"' + value.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
