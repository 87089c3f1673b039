package io.castellan.server.tool.init;

import io.castellan.server.auth.ScramHash;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Profiles;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.env.PropertiesEscapes;
import io.castellan.server.ensemble.ControllerScramUsers;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.tls.TlsIdentity;
import io.castellan.server.tool.init.PlannedNode.Port;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code castellan init}. It checks everything before it writes anything. */
@Command(
    name = "init",
    sortOptions = false,
    customSynopsis = {
      "castellan init --dir DIR --hosts HOST,... [OPTION]...",
      "       castellan init --dir DIR --add HOST,... [--cert FILE,...]",
      "       castellan init --dir DIR --renew [--cert FILE,...]"
    },
    description = {
      "Write the files of a secure cluster.",
      "Each node gets a directory with TLS, SCRAM, an authorizer, the console and the schema registry. No file is overwritten."
    })
public final class InitCommand implements CommandAction {
  private static final String AUTHORITIES = "ca.pem";
  private static final String ISSUER = "private/ca-key.pem";
  private static final SecureRandom RANDOM = new SecureRandom();

  @Option(
      names = "--dir",
      required = true,
      paramLabel = "DIR",
      description = "The cluster's directory. With --hosts it must be new or empty.")
  private Path directory = Path.of("");

  @Option(
      names = "--hosts",
      paramLabel = "HOST,...",
      description =
          "The name or address of each node, optionally with its Kafka port. A repeated host gets ports that are 100 higher.")
  private List<String> hosts = new ArrayList<>();

  @Option(
      names = "--add",
      paramLabel = "HOST,...",
      description = "Write the files of further brokers.")
  private List<String> added = new ArrayList<>();

  @Option(names = "--renew", description = "Write a new certificate for each node.")
  private boolean renew;

  @Option(
      names = "--controllers",
      paramLabel = "N",
      description =
          "How many of the first nodes are also controllers (default: 3, or 1 with fewer nodes).")
  private @Nullable Integer controllers;

  @Option(
      names = "--port-offset",
      paramLabel = "N",
      description = "Add this to every default port.")
  private @Nullable Integer portOffset;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description =
          "Keep each node's data below this path on its machine (default: in the node's directory).")
  private @Nullable Path dataDir;

  @Option(names = "--amqp", description = "Also serve AMQP and its management API, over TLS.")
  private boolean amqp;

  @Option(
      names = "--mqtt",
      description = "Also serve MQTT, over TLS and secure WebSocket. Implies --amqp.")
  private boolean mqtt;

  @Option(
      names = "--stomp",
      description = "Also serve STOMP, over TLS and secure WebSocket. Implies --amqp.")
  private boolean stomp;

  @Option(
      names = "--admin",
      paramLabel = "NAME",
      description = "The administrator's user name (default: admin).")
  private @Nullable String admin;

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description = "The administrator's new profile (default: the directory's name).")
  private @Nullable String profile;

  @Option(names = "--no-profile", description = "Write nothing outside the directory.")
  private boolean noProfile;

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      description = "The certificate of the authority behind --cert (default: a new authority).")
  private @Nullable Path authorityFile;

  @Mixin private CertificateOptions certificates = new CertificateOptions();

  @Override
  public int run(Invocation call) throws IOException {
    hosts = split("--hosts", hosts);
    added = split("--add", added);
    validate();
    directory = directory.toAbsolutePath().normalize();
    requireUsable("--dir", directory);
    var report = new InitReport(call.terminal(), directory);
    try (var files = new NewFiles(directory)) {
      if (!hosts.isEmpty()) {
        create(files, new Profiles(call.environment()), report);
      } else {
        extend(files, report);
      }
    }
    return 0;
  }

  /** picocli would drop an empty last entry, and the cluster would have fewer nodes than meant. */
  private static List<String> split(String option, List<String> lists) {
    List<String> all = lists.stream().flatMap(list -> Stream.of(list.split(",", -1))).toList();
    if (all.stream().anyMatch(String::isBlank)) {
      throw new ConfigException(option + " has an empty entry. Is a shell variable not set?");
    }
    return all;
  }

  private void validate() {
    if (Collections.frequency(List.of(!hosts.isEmpty(), !added.isEmpty(), renew), true) != 1) {
      throw new ConfigException(
          "Give one of --hosts, --add and --renew. See castellan init --help");
    }
    if (hosts.isEmpty()
        && (hasAmqp()
            || noProfile
            || Stream.of(controllers, portOffset, dataDir, admin, profile, authorityFile)
                .anyMatch(Objects::nonNull))) {
      throw new ConfigException(
          "--add and --renew keep the cluster's settings and its ca.pem. They take only --dir, --cert, --key, --key-password-file and --days");
    }
    if (!hosts.isEmpty() && certificates.areGiven() != (authorityFile != null)) {
      throw new ConfigException("Give both --cert and --ca, or neither for a new authority");
    }
    if (noProfile && profile != null) {
      throw new ConfigException("--profile cannot be used with --no-profile");
    }
    if (controllers != null && (controllers % 2 != 1 || controllers > hosts.size())) {
      throw new ConfigException(
          "--controllers must be an odd number from 1 to the number of hosts");
    }
    if (admin != null && !admin.matches("\\w[\\w.@-]{0,99}")) {
      throw new ConfigException("--admin takes up to 100 letters, digits, _, -, . and @");
    }
    if (admin != null && List.of("ANONYMOUS", "guest", ConfigTemplates.NODE_USER).contains(admin)) {
      throw new ConfigException("--admin: the name " + admin + " is reserved. Choose another");
    }
    if (dataDir != null) {
      requireUsable("--data-dir", dataDir);
    }
  }

  private static void requireUsable(String option, Path path) {
    if (!path.isAbsolute()) {
      throw new ConfigException(option + " must be an absolute path");
    }
    if (!path.toString().matches("[^,#$%\\\\\\p{Cntrl}]*")) {
      throw new ConfigException(
          option
              + ": log.dirs cannot be below "
              + path
              + ". Use a path without commas, #, $, % and \\");
    }
  }

  private void create(NewFiles files, Profiles profiles, InitReport report) throws IOException {
    ClusterPlan plan = newPlan();
    requireEmptyDirectory();
    String profileName = noProfile ? null : freeProfileName(profiles);
    TlsIdentity issuer = null;
    List<X509Certificate> authorities;
    if (authorityFile == null) {
      issuer =
          CertificateIssuer.authority(
              "Castellan " + plan.id(),
              Instant.now().plus(Duration.ofDays(CertificateOptions.AUTHORITY_DAYS)));
      authorities = issuer.chain();
      files.add(ISSUER, issuer.pem());
    } else {
      authorities = certificates.readAuthorities(authorityFile);
    }
    var identities = certificates.identities(plan.nodes(), issuer, authorities);
    String trusted = TlsIdentity.formatCertificates(authorities);
    String password = newPassword();
    var templates = new ConfigTemplates(plan);
    Map<String, String> client = templates.profile(password, trusted);
    addNodes(
        files,
        plan,
        identities,
        trusted,
        ControllerScramUsers.credential(ScramHash.SHA_512, password));
    files.add(ClusterPlan.FILE, plan.text());
    files.add(AUTHORITIES, trusted);
    files.add("admin.password", password + "\n");
    files.add("admin.properties", PropertiesEscapes.format(client));
    files.add("admin-kcat.conf", templates.librdkafka(password, directory.resolve(AUTHORITIES)));
    if (plan.hasAmqp()) {
      files.add("admin-amqp.password", plan.amqpPassword() + "\n");
    }
    files.write();
    if (profileName != null) {
      try {
        profiles.create(profileName, client);
      } catch (IOException e) {
        throw new IOException(
            "Cannot create %s (%s), so nothing was written. Set XDG_CONFIG_HOME, or add --no-profile"
                .formatted(profiles.file(profileName), e),
            e);
      }
    }
    files.keep();
    report.created(plan, identities, profileName);
    report.expiry(identities.values(), authorities);
  }

  /** Adds nodes or new certificates to an existing directory. */
  private void extend(NewFiles files, InitReport report) throws IOException {
    ClusterPlan plan = ClusterPlan.read(directory);
    List<X509Certificate> authorities =
        certificates.readAuthorities(directory.resolve(AUTHORITIES));
    var identities =
        certificates.identities(
            renew
                ? plan.nodes()
                : planNodes(
                    added,
                    plan.nodes(),
                    plan.portOffset(),
                    Port.used(plan.hasAmqp(), plan.mqtt(), plan.stomp())),
            certificates.areGiven() ? null : certificates.readIssuer(directory.resolve(ISSUER)),
            authorities);
    String renewal = freeRenewalName();
    if (renew) {
      identities.forEach(
          (node, identity) -> files.add(renewal + "/" + node.name() + "/node.pem", identity.pem()));
    } else {
      addNodes(files, plan, identities, TlsIdentity.formatCertificates(authorities), "");
    }
    files.write();
    files.keep();
    if (renew) {
      report.renewed(plan, renewal);
    } else {
      report.added(plan, identities);
    }
    report.expiry(identities.values(), authorities);
  }

  private boolean hasAmqp() {
    return amqp || mqtt || stomp;
  }

  private ClusterPlan newPlan() {
    int offset = Objects.requireNonNullElse(portOffset, 0);
    List<PlannedNode> nodes =
        planNodes(hosts, List.of(), offset, Port.used(hasAmqp(), mqtt, stomp));
    return new ClusterPlan(
        UuidGenerator.next().toString(),
        nodes,
        Objects.requireNonNullElse(controllers, nodes.size() < 3 ? 1 : 3),
        Math.min(3, nodes.size()),
        offset,
        Objects.toString(dataDir, ""),
        Objects.requireNonNullElse(admin, "admin"),
        newPassword(),
        hasAmqp() ? newPassword() : "",
        hasAmqp() ? newPassword() : "",
        mqtt,
        stomp);
  }

  private static List<PlannedNode> planNodes(
      List<String> hosts, List<PlannedNode> existing, int offset, Set<Port> ports) {
    List<PlannedNode> all = new ArrayList<>(existing);
    hosts.forEach(host -> all.add(PlannedNode.next(host.strip(), all, offset, ports)));
    return all.subList(existing.size(), all.size());
  }

  private static void addNodes(
      NewFiles files,
      ClusterPlan plan,
      Map<PlannedNode, TlsIdentity> identities,
      String trusted,
      String adminCredential) {
    var templates = new ConfigTemplates(plan);
    identities.forEach((node, identity) -> {
      templates
          .node(node, adminCredential)
          .forEach((name, text) -> files.add(node.name() + "/" + name, text));
      files.add(node.name() + "/node.pem", identity.pem());
      files.add(node.name() + "/" + AUTHORITIES, trusted);
      files.add(ClusterPlan.addressFile(node), node.address(Port.KAFKA) + "\n");
    });
  }

  private void requireEmptyDirectory() throws IOException {
    String[] entries = directory.toFile().list();
    if (Files.exists(directory, LinkOption.NOFOLLOW_LINKS)
        && (entries == null || entries.length > 0)) {
      throw new IOException(
          directory
              + " exists and is not an empty directory, so nothing was written. Choose another --dir, or extend its cluster with --add");
    }
  }

  private String freeProfileName(Profiles profiles) throws IOException {
    String name =
        profile != null
            ? profile
            : String.valueOf(directory.getFileName()).replaceAll("^\\W|[^\\w.-]", "_");
    try {
      profiles.requireAbsent(name);
    } catch (IOException e) {
      throw new IOException(
          e.getMessage() + ". Choose another name with --profile, or add --no-profile", e);
    }
    return name;
  }

  private String freeRenewalName() {
    String today = "renewal-" + LocalDate.now(ZoneOffset.UTC);
    String name = today;
    for (int count = 2; Files.exists(directory.resolve(name)); count++) {
      name = today + "." + count;
    }
    return name;
  }

  /** Hexadecimal digits need no quoting in a URL, a shell or a JAAS config. */
  private static String newPassword() {
    byte[] bytes = new byte[16];
    RANDOM.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }
}
