package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.server.Node;
import io.castellan.server.config.Allowed;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.Kafka4Keys;
import io.castellan.server.config.ValueType;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.dynamic.StoredBrokerConfig;
import io.castellan.server.config.dynamic.StoredConfigs;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownServerException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tries the boundary values of every key on a node in this JVM and on Apache Kafka's validators.
 * They must accept whatever Castellan stores, and in KRaft mode Castellan must accept what they do.
 */
@ZooKeeperOnly // It covers both modes by itself.
class ValidatorParityTest {
  /** What only Castellan refuses. */
  private static final Pattern REFUSED =
      Pattern.compile(
          String.join(
              "|",
              // Apache Kafka refuses this too, but in its controller and not in a validator.
              "Broker-level min.insync.replicas cannot be altered while ELR",
              // No node or group works with these.
              "is too low. Use a value of at least 1$",
              "at least group.min.session.timeout.ms",
              "replica.selector.class=}",
              // These would stop compaction, lock the operator out, or exhaust the threads.
              "log.cleaner.io.*more than 0$",
              "would accept no connection$",
              "at most 1024$",
              // Invalid values of keys that Apache Kafka 4 has removed, and Castellan applies.
              "offsets.commit.required.acks=-2",
              "BROKER .log.message.(downconversion|timestamp.difference)"));

  private final List<String> differences = new ArrayList<>();
  private final Map<String, String> file = new TreeMap<>();
  private final String address = "127.0.0.1:" + FreePorts.free();
  @TempDir Path directory;
  private boolean kraft;
  private int accepted;
  private BrokerConfig broker;
  private Node node;
  private Admin admin;
  private ApacheValidators apache;

  @Test
  void kraftMode() throws Exception {
    kraft = true;
    String controller = "127.0.0.1:" + FreePorts.free();
    file.putAll(
        Map.of(
            "process.roles",
            "broker,controller",
            "controller.listener.names",
            "CONTROLLER",
            "controller.quorum.voters",
            "1@" + controller,
            "listeners",
            "PLAINTEXT://" + address + ",CONTROLLER://" + controller,
            "authorizer.class.name",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer"));
    start();
    compareDescriptions();
    compareFiles();
    compareConfigs();
    compareQuotas();
    compareUsersAndAcls();
    compareFeatures();
    assertEquals("", String.join("\n", differences));
  }

  @Test
  void zooKeeperMode() throws Exception {
    file.putAll(
        Map.of(
            "zookeeper.connect",
            "127.0.0.1:" + FreePorts.free(),
            "listeners",
            "PLAINTEXT://" + address,
            "authorizer.class.name",
            "kafka.security.authorizer.AclAuthorizer"));
    start();
    compareConfigs();
    compareUsersAndAcls();
    assertEquals("", String.join("\n", differences));
  }

  private void start() throws Exception {
    file.putAll(
        Map.of("node.id", "1", "log.dirs", directory + "/logs", "super.users", "User:ANONYMOUS"));
    if (kraft) {
      KraftConfig config = KraftConfig.of(file);
      broker = Objects.requireNonNull(config.broker());
      node = Node.start(config);
    } else {
      broker = BrokerConfig.of(file);
      node =
          Node.start(
              ZooCfg.of(
                  Map.of(
                      "dataDir",
                      directory + "/zk",
                      "clientPortAddress",
                      "127.0.0.1",
                      "clientPort",
                      broker.settings().getText("zookeeper.connect").replaceFirst(".*:", ""),
                      "admin.enableServer",
                      "false"),
                  Map.of()),
              broker);
    }
    admin = Admin.create(Map.of("bootstrap.servers", address));
    admin.createTopics(List.of(new NewTopic("1", 1, (short) 1))).all().get();
    apache =
        new ApacheValidators(kraft ? ApacheRelease.KAFKA_4_4_0 : ApacheRelease.KAFKA_3_9_2, file);
  }

  @AfterEach
  void stop() throws Exception {

    admin.close();
    node.close();
    apache.close();
  }

  private void compareDescriptions() throws Exception {
    for (String type : List.of("BROKER", "TOPIC", "GROUP", "CLIENT_METRICS")) {
      var described =
          admin
              .describeConfigs(List.of(resource(type, "1")))
              .all()
              .get()
              .values()
              .iterator()
              .next();
      apache
          .definitions(type)
          .forEach((name, key) -> {
            // Castellan accepts timestamps that are more than an hour ahead.
            String value =
                name.endsWith("timestamp.after.max.ms")
                    ? Long.toString(Long.MAX_VALUE)
                    : file.getOrDefault(name.replace("broker.id", "node.id"), key.defaultText());
            ConfigEntry entry = described.get(name);
            String expected = key.internal() ? "unlisted" : key.type() + " " + value;
            String actual = entry == null ? "unlisted" : entry.type() + " " + entry.value();
            // Groups also list their internal keys, and name the assignor that they inherit.
            boolean fuller =
                type.equals("GROUP") && (key.internal() || name.equals("streams.assignor.name"));
            if (!fuller && !expected.equals(actual)) {
              differences.add(type + " " + name + " is " + actual + " instead of " + expected);
            }
          });
    }
  }

  private void compareFiles() throws Exception {
    for (Map<String, String> values :
        samples("BROKER", ConfigTable.broker(), name -> !name.startsWith("castellan."))) {
      Map<String, String> all = new TreeMap<>(file);
      all.putAll(values);
      try {
        KraftConfig.of(all);
      } catch (ConfigException e) {
        compare("file " + values, String.valueOf(e.getMessage()), apache.ofFile(values));
      }
    }
  }

  private void compareConfigs() throws Exception {
    compareEntity("TOPIC", "topics/1", ConfigTable.topic());
    compareEntity("CLIENT_METRICS", "client-metrics/1", ConfigTable.clientMetrics());
    if (kraft) {
      compareEntity("GROUP", "groups/1", ConfigTable.group());
    }
    List<Map<String, String>> samples =
        samples("BROKER", ConfigTable.broker(), name -> !DynamicBrokerConfigKeys.isReadOnly(name));
    for (String host : List.of("127.0.0.1", "localhost")) {
      for (String own : List.of("PLAINTEXT://" + address, file.getOrDefault("listeners", ""))) {
        for (String controller : List.of("", ",CONTROLLER:PLAINTEXT", ",CONTROLLER:SSL")) {
          samples.add(
              Map.of(
                  "listeners",
                  own + ",OUTSIDE://" + host + ":" + FreePorts.free(),
                  "listener.security.protocol.map",
                  "PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT" + controller));
        }
      }
      samples.add(Map.of("advertised.listeners", "PLAINTEXT://" + host + ":1"));
    }
    samples.add(
        Map.of(
            "listeners",
            "PLAINTEXT://" + address + ",SASL_PLAINTEXT://127.0.0.1:" + FreePorts.free(),
            "sasl.enabled.mechanisms",
            "SCRAM-SHA-256"));
    samples.add(
        Map.of("log.cleaner.min.compaction.lag.ms", "2", "log.cleaner.max.compaction.lag.ms", "1"));
    for (Map<String, String> values : samples) {
      for (String name :
          CompatibilityMatrix.isFull()
              ? List.of("1", "")
              : List.of(
                  values.keySet().stream().anyMatch(DynamicBrokerConfigKeys::isPerBrokerOnly)
                      ? "1"
                      : "")) {
        String refusal = validate(resource("BROKER", name), values);
        Map<String, String> stored =
            refusal == null ? StoredBrokerConfig.stored(broker, kraft, Map.of(), values) : values;
        assertTrue(
            refusal != null
                || StoredBrokerConfig.stored(broker, kraft, stored, stored).equals(stored),
            "The repair would rewrite " + stored);
        compare("BROKER " + stored, refusal, apache.ofBroker(stored, !name.isEmpty()));
      }
    }
    assertTrue(accepted > 500, "accepted " + accepted);
  }

  /** Leaves out the keys of other releases, which Apache Kafka skips when it loads a config. */
  private void compareEntity(String type, String path, ConfigTable table) throws Exception {
    for (Map<String, String> values : samples(type, table, apache.definitions(type)::containsKey)) {
      String refusal = validate(resource(type, "1"), values);
      Map<String, String> stored =
          refusal == null ? StoredConfigs.stored(ConfigPaths.parse(path), values, kraft) : values;
      compare(type + " " + stored, refusal, apache.ofEntity(type, stored));
    }
  }

  private List<Map<String, String>> samples(String type, ConfigTable table, Predicate<String> names)
      throws Exception {
    var definitions = apache.definitions(type);
    assertTrue(table.names().containsAll(definitions.keySet()), type);
    List<Map<String, String>> samples = new ArrayList<>();
    for (ConfigKey key : table.keys()) {
      if (names.test(key.name())) {
        values(key, definitions.get(key.name()))
            .forEach(value -> samples.add(Map.of(key.name(), value)));
      }
    }
    return samples;
  }

  private Set<String> values(ConfigKey key, ApacheValidators.@Nullable Definition theirs) {
    String usual = file.getOrDefault(key.name(), Objects.requireNonNullElse(key.defaultText(), ""));
    Set<String> values = new TreeSet<>(List.of("", usual));
    if (theirs != null && !theirs.defaultText().equals("null")) {
      values.add(theirs.defaultText());
    }
    switch (key.type()) {
      case SHORT, INT, LONG -> {
        values.add(
            Long.toString(key.type() == ValueType.LONG ? Long.MAX_VALUE : Integer.MAX_VALUE));
        Pattern.compile("-?\\d{1,18}")
            .matcher("-1 " + usual + key.allowed() + theirs)
            .results()
            .mapToLong(number -> Long.parseLong(number.group()))
            .forEach(bound ->
                Stream.of(bound - 1, bound, bound + 1, bound * 2)
                    .forEach(number -> values.add(number.toString())));
      }
      case DOUBLE -> values.addAll(List.of("-0.1", "0", "1", "1.1", "Infinity"));
      case BOOLEAN -> values.addAll(List.of(" TRUE", "false"));
      default -> {
        if (Kafka4Keys.of(key).type() == ValueType.LIST) {
          values.addAll(List.of(usual + ",", usual + " , " + usual));
        }
      }
    }
    if (key.allowed() instanceof Allowed.OneOf choice) {
      choice.words().forEach(word -> values.addAll(List.of(word, word.toUpperCase(Locale.ROOT))));
    }
    values.addAll(
        switch (key.name()) {
          case "message.format.version" ->
              Stream.of("0.", "0.8.", "0.9.", "0.10.", "0.11.", "1.", "2.", "3.", "4.")
                  .flatMap(major -> "0123456789".chars().mapToObj(minor -> major + (char) minor))
                  .flatMap(release ->
                      Stream.of("", ".1", "-IV0", "-IV1", "-IV2", "-IV4").map(release::concat))
                  .toList();
          case "leader.replication.throttled.replicas" ->
              List.of("*", "*,", "0:1,", "0:1, 0:1", "*,0:1", "0:");
          case "match" ->
              List.of(
                  "client_id=",
                  "client_id=a.*",
                  "client_id=(?P<n>a)",
                  "client_id=a{",
                  "client_id=\\p{Greek}",
                  "a=b");
          case "max.connections.per.ip.overrides" ->
              List.of(
                  "127.0.0.2:1",
                  "[::1]:1",
                  "::1:1",
                  "127.0.0.0/8:1",
                  "127.0.0.2:1,",
                  ",127.0.0.2:1",
                  "127.0.0.2 : 1");
          case "cordoned.log.dirs" -> List.of("*", directory + "/logs", directory + "/logs/");
          case "control.plane.listener.name" -> List.of("CONTROLLER");
          case "share.auto.offset.reset" ->
              List.of("earliest", "EARLIEST", "none", "by_duration:PT0S", "by_duration:-PT1S");
          case "errors.deadletterqueue.topic.name" -> List.of("dlq.a", "__a", "a b");
          default -> List.<String>of();
        });
    return values;
  }

  private void compareQuotas() throws Exception {
    for (String type : List.of("user", "ip")) {
      ClientQuotaEntity entity = new ClientQuotaEntity(Map.of(type, "127.0.0.2"));
      for (ClientQuotaType quota : ClientQuotaType.values()) {
        for (double value :
            List.of(
                -1.0,
                0.0,
                0.5,
                1.0,
                1.0000001,
                0x1p31,
                0x1p63,
                1e19,
                Double.NaN,
                Double.POSITIVE_INFINITY)) {
          String refusal =
              refusal(
                  admin
                      .alterClientQuotas(
                          List.of(
                              new ClientQuotaAlteration(
                                  entity,
                                  List.of(new ClientQuotaAlteration.Op(quota.key(), value)))))
                      .all());
          double stored =
              refusal != null
                  ? value
                  : admin
                      .describeClientQuotas(ClientQuotaFilter.all())
                      .entities()
                      .get()
                      .getOrDefault(entity, Map.of())
                      .getOrDefault(quota.key(), Double.NaN);
          compare(
              type + " " + quota + " " + value, refusal, apache.ofQuota(type, quota.key(), stored));
        }
      }
    }
  }

  private void compareUsersAndAcls() throws Exception {
    for (String user : List.of("", "a/b =", "<default>")) {
      for (int iterations : List.of(4095, 4096, 16384, 16385)) {
        var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, iterations);
        compare(
            user + " " + info,
            refusal(
                admin
                    .alterUserScramCredentials(
                        List.of(new UserScramCredentialUpsertion(user, info, "secret")))
                    .all()),
            apache.ofScram(user, info.mechanism().type(), iterations));
      }
    }
    for (AclOperation operation : AclOperation.values()) {
      if (operation != AclOperation.ANY) {
        compareAcl(ResourceType.TOPIC, "t", "User:a", "*", operation);
      }
    }
    for (ResourceType type : ResourceType.values()) {
      if (type != ResourceType.ANY) {
        compareAcl(type, "kafka-cluster", "User:a", "*", AclOperation.ALL);
      }
    }
    for (String text :
        List.of(
            "",
            "*",
            ":a",
            "a:",
            "127.0.0.1/0",
            "127.0.0.1/32",
            "127.0.0.1/33",
            "127.1/8",
            "127.0.0.01/8",
            "127.0.0.1/+8",
            "::1/128",
            "::1/129",
            "[::1]/64",
            "::ffff:127.0.0.1/24",
            "::ffff:127.0.0.1/120")) {
      compareAcl(ResourceType.GROUP, text, "User:a", "*", AclOperation.READ);
      compareAcl(ResourceType.GROUP, "g", text, "*", AclOperation.READ);
      compareAcl(ResourceType.GROUP, "g", "User:a", text, AclOperation.READ);
    }
  }

  private void compareAcl(
      ResourceType type, String name, String principal, String host, AclOperation operation)
      throws Exception {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(type, name, PatternType.LITERAL),
            new AccessControlEntry(principal, host, operation, AclPermissionType.ALLOW));
    compare(
        acl.toString(),
        refusal(admin.createAcls(List.of(acl)).all()),
        apache.ofAcl(type.name(), name, principal, host, operation.name()));
  }

  private void compareFeatures() throws Exception {
    Map<String, Short> levels = new TreeMap<>();
    admin
        .describeFeatures()
        .featureMetadata()
        .get()
        .finalizedFeatures()
        .forEach((name, range) -> levels.put(name, range.maxVersionLevel()));
    for (Feature feature : Feature.values()) {
      String name = feature.featureName();
      for (short level = 1; level <= feature.maxLevel() + 1; level++) {
        var update =
            new FeatureUpdate(
                level,
                level < levels.getOrDefault(name, (short) 0)
                    ? FeatureUpdate.UpgradeType.SAFE_DOWNGRADE
                    : FeatureUpdate.UpgradeType.UPGRADE);
        compare(
            name + "=" + level,
            refusal(
                admin
                    .updateFeatures(
                        Map.of(name, update), new UpdateFeaturesOptions().validateOnly(true))
                    .all()),
            apache.ofFeature(name, level, levels));
      }
    }
  }

  private void compare(String sample, @Nullable String ours, @Nullable String theirs) {
    accepted += ours == null ? 1 : 0;
    if (ours == null && theirs != null) {
      differences.add("Apache refuses " + sample + ": " + theirs);
    } else if (kraft
        && ours != null
        && theirs == null
        && !REFUSED.matcher(sample + ": " + ours).find()) {
      differences.add("Castellan refuses " + sample + ": " + ours);
    }
  }

  private @Nullable String validate(ConfigResource resource, Map<String, String> values)
      throws Exception {
    List<AlterConfigOp> operations = new ArrayList<>();
    values.forEach((key, value) ->
        operations.add(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET)));
    return refusal(
        admin
            .incrementalAlterConfigs(
                Map.of(resource, operations), new AlterConfigsOptions().validateOnly(true))
            .all());
  }

  private static ConfigResource resource(String type, String name) {
    return new ConfigResource(ConfigResource.Type.valueOf(type), name);
  }

  private static @Nullable String refusal(KafkaFuture<Void> result) throws Exception {
    try {
      result.get();
      return null;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RetriableException
          || e.getCause() instanceof UnknownServerException) {
        throw e;
      }
      return String.valueOf(e.getCause());
    }
  }
}
