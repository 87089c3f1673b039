package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.TlsSettings.ClientCertificates;
import io.castellan.server.config.dynamic.AllowedCertificateChanges;
import io.castellan.server.config.dynamic.DynamicConfigPasswordCipher;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class BrokerConfigTest {
  private static final Map<String, String> MINIMAL = Map.of("zookeeper.connect", "localhost:2181");

  /**
   * The config properties of unsupported features. The broker refuses to start if one of them is
   * set.
   */
  private static final Set<String> UNSUPPORTED_KEYS =
      Set.of(
          "process.roles",
          "security.providers",
          "ssl.engine.factory.class",
          "alter.config.policy.class.name",
          "client.quota.callback.class",
          "create.topic.policy.class.name",
          "zookeeper.metadata.migration.enable",
          "principal.builder.class");

  private static final Pattern BOUND =
      Pattern.compile("group\\.(consumer|streams)\\.((min|max)\\..*\\.(ms|replicas)|assignors)");

  @Test
  void commandLineOverridesTakePrecedenceOverFile(@TempDir Path dir) throws Exception {
    Path file = dir.resolve("server.properties");
    Files.writeString(
        file,
        """
        broker.id=3
        log.dirs=/a, /b
        zookeeper.connect=zk1:2181,zk2/kafka
        num.partitions = 4\s
        """);

    BrokerConfig config =
        BrokerConfig.load(file, List.of("num.partitions=9", "broker.rack=left=er"));

    assertEquals(3, config.identity().brokerId());
    assertEquals("left=er", config.identity().rack());
    assertEquals(List.of(Path.of("/a"), Path.of("/b")), config.logs().dirs());
    assertEquals(
        List.of(new HostPort("zk1", 2181), new HostPort("zk2", 2181)),
        config.zooKeeper().servers());
    assertEquals("/kafka", config.zooKeeper().chroot());
    assertEquals(18_000, config.zooKeeper().connectionTimeoutMs());
    assertEquals(9, config.topicCreation().partitionCount());
  }

  @Test
  void defaultsToMultipleRecoveryThreads() {
    assertTrue(BrokerConfig.of(MINIMAL).logs().recoveryThreadsPerDir() >= 2);
    Map<String, String> entries = new TreeMap<>(MINIMAL);
    entries.put("num.recovery.threads.per.data.dir", "1");
    assertEquals(1, BrokerConfig.of(entries).logs().recoveryThreadsPerDir());
  }

  @Test
  void errorMessagesIncludeConfigFilePath(@TempDir Path dir) throws Exception {
    Path file = dir.resolve("server.properties");
    assertEquals(file + ": no such file", errorMessage(() -> BrokerConfig.load(file, List.of())));
    Files.writeString(file, "zookeeper.connect=a:1\nbroker.id=many\n");
    assertEquals(
        file + ": Invalid value many for configuration broker.id: Not a number of type INT",
        errorMessage(() -> BrokerConfig.load(file, List.of())));
    assertEquals(
        "--override: broker.id is not in the format key=value",
        errorMessage(() -> BrokerConfig.load(file, List.of("broker.id"))));
  }

  @Test
  void everySupportedBrokerPropertyTakesEffectAndNoOtherDoes() {
    Map<String, String> base = new TreeMap<>(MINIMAL);
    base.put("zookeeper.connection.timeout.ms", "5");
    // The other password.encoder keys apply only if a secret is set.
    base.put("password.encoder.secret", "s");
    // Set the number of recovery threads explicitly, because its default depends on the machine.
    base.put("num.recovery.threads.per.data.dir", "1");
    Map<String, String> secured = new TreeMap<>(base);
    secured.put("listeners", "PLAINTEXT://:9092,SASL_SSL://:9093,SSL://:9094");
    secured.put("ssl.keystore.location", "/keys");
    secured.put("zookeeper.ssl.client.enable", "true");
    List<String> mismatches = new ArrayList<>();
    for (ConfigKey key : ConfigTable.broker().keys()) {
      // The node reads the keys for AMQP, automatic balancing, the schema registry and a standalone
      // controller (see StorageToolTest), not the broker. The running broker follows
      // metric.reporters, which CruiseControlReporterTest covers, and cordons (see CordonTest).
      // The reader of the file resolves relative paths (see InitCommandTest).
      // MqttStompNodeTest covers the keys that turn on MQTT and STOMP, and StrimziPodTest those of
      // Strimzi's reporter.
      if (!UNSUPPORTED_KEYS.contains(key.name())
          && !key.name().equals("metric.reporters")
          && !key.name().startsWith("prometheus.metrics.reporter.")
          && !key.name().equals(CordonSettings.KEY)
          && !key.name().equals("castellan.paths.relative.to.config")
          && !key.name()
              .matches("castellan\\.(amqp|mqtt|stomp|auto\\.balance|schema|standalone)\\..*")) {
        boolean isZkTlsKey =
            key.name().startsWith("zookeeper.ssl.") && !key.name().endsWith("client.enable");
        Map<String, String> setting =
            isZkTlsKey || PerListenerConfigResolver.isPerListenerKey(key.name()) ? secured : base;
        BrokerConfig before = BrokerConfig.of(setting);
        Map<String, String> entries = new TreeMap<>(setting);
        entries.putAll(nonDefaultValue(key));
        boolean changed =
            changesConfig(before, entries)
                || (key.name().matches("sasl\\.(oauthbearer|login|server\\.callback)\\..*")
                    && changesOAuthBearerConfig(key));
        if (changed != (key.effect() == KeyEffect.OBEYED)) {
          mismatches.add(key.name() + " is " + key.effect());
        }
      }
    }

    assertEquals(List.of(), mismatches);
  }

  /**
   * Returns whether the given properties produce a parsed config that differs from the baseline.
   * For the {@code group.*}, {@code *.algorithm} and {@code castellan.initial.*} properties, a
   * validation error also counts, because it proves that the property is read.
   */
  private static boolean changesConfig(BrokerConfig baseline, Map<String, String> entries) {
    try {
      return !parsedRecords(baseline).equals(parsedRecords(BrokerConfig.of(entries)));
    } catch (ConfigException rejected) {
      return entries.keySet().stream()
          .anyMatch(name ->
              name.matches(
                  "group\\.(consumer|share|streams)\\..*|.*\\.algorithm|castellan\\.initial\\..*"));
    }
  }

  /**
   * Returns whether setting the given config key changes the parsed OAUTHBEARER config or causes a
   * validation error.
   */
  private static boolean changesOAuthBearerConfig(ConfigKey key) {
    String apache = "org.apache.kafka.common.security.oauthbearer.";
    Map<String, String> entries = new TreeMap<>(MINIMAL);
    entries.put("sasl.oauthbearer.jwks.endpoint.url", "file:/jwks");
    entries.put("sasl.oauthbearer.token.endpoint.url", "file:/token");
    entries.put("sasl.login.callback.handler.class", apache + "OAuthBearerLoginCallbackHandler");
    List<Object> before = oauthBearerConfig(entries);
    // Explicitly setting an allow.unverified key has an effect even if the value is the default,
    // false.
    entries.putAll(
        key.name().contains(".allow.unverified.")
            ? Map.of(key.name(), "false")
            : nonDefaultValue(key));
    try {
      return !before.equals(oauthBearerConfig(entries));
    } catch (ConfigException rejected) {
      return true;
    }
  }

  private static List<Object> oauthBearerConfig(Map<String, String> entries) {
    PerListenerConfigResolver keys =
        new PerListenerConfigResolver(Settings.of(ConfigTable.broker(), entries), "SASL_SSL");
    return List.of(
        Objects.requireNonNull(JwtValidationSettings.of(keys)),
        Objects.requireNonNull(OAuthLoginSettings.of(keys)));
  }

  @Test
  void readsIdFromBrokerIdOrNodeId() {
    assertEquals(4, with("node.id", "4").identity().brokerId());
    assertEquals(-1, with().identity().brokerId());
    assertFalse(
        with("broker.id", "0", "broker.id.generation.enable", "false").identity().generateId());
  }

  @Test
  void supportsLegacyHostNameAndPortKeys() {
    ListenerSettings old =
        with("host.name", "10.0.0.1", "port", "9999", "advertised.host.name", "kafka1").listeners();

    assertEquals("[PLAINTEXT://10.0.0.1:9999]", old.listeners().toString());
    assertEquals("[PLAINTEXT://kafka1:9999]", old.advertised().toString());
  }

  @Test
  void parsesCustomListenerNames() {
    ListenerSettings listeners =
        with(
                "listeners", "inside://:9092,OUTSIDE://[::1]:9093",
                "advertised.listeners", "INSIDE://kafka1:9092",
                "listener.security.protocol.map", "INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT",
                "inter.broker.listener.name", "inside")
            .listeners();

    assertEquals("[INSIDE://:9092, OUTSIDE://[::1]:9093]", listeners.listeners().toString());
    assertEquals("[INSIDE://kafka1:9092]", listeners.advertised().toString());
  }

  @Test
  void anyNegativeRetentionIsUnlimited() {
    Map<String, String> entries =
        Map.of(
            "zookeeper.connect", "localhost", "log.retention.ms", "-5", "log.retention.hours", "0");
    assertEquals(-1, BrokerConfig.of(entries).topicDefaults().retentionMs());
  }

  @Test
  void rejectsInvalidConfigs() {
    assertTrue(
        errorMessage(() -> BrokerConfig.of(Map.of())).startsWith("zookeeper.connect is not set"));
    assertRejected(
        "broker.id: -2 is not a valid id. Use a number of at least 0, or -1", "broker.id", "-2");
    assertRejected(
        "broker.id: 1001 is greater than reserved.broker.max.id (1000)", "broker.id", "1001");
    assertRejected(
        "broker.id: -1 is not a valid id. Use a number of at least 0",
        "broker.id.generation.enable",
        "false");
    assertRejected(
        "node.id is 2 but broker.id is 1. Set only one of them", "broker.id", "1", "node.id", "2");
    assertRejected("log.roll.ms: 0", "log.roll.ms", "0");
    assertRejected("log.retention.ms: 0", "log.retention.ms", "0");

    assertRejected("log.dirs: the list is empty", "log.dirs", " , ");
    assertRejected("log.dirs: /a is listed twice", "log.dirs", "/a,/a");
    assertRejected("group.max.session.timeout.ms: 5", "group.max.session.timeout.ms", "5");
    assertRejected("offsets.commit.required.acks: 4", "offsets.commit.required.acks", "4");
    assertRejected("max.connections.per.ip: 0", "max.connections.per.ip", "0");
    assertRejected(
        "replica.fetch.wait.max.ms: 500 is too large. It must be at most replica.lag.time.max.ms"
            + " (400)",
        "replica.lag.time.max.ms",
        "400");
    assertRejected(
        "replica.fetch.wait.max.ms: 500 is too large. It must be at most replica.socket.timeout.ms"
            + " (499)",
        "replica.socket.timeout.ms",
        "499");
    assertRejected(
        "compression.type: zstd requires inter.broker.protocol.version 2.1",
        "compression.type",
        "zstd",
        "inter.broker.protocol.version",
        "2.0");
    assertRejected(
        "max.connections.per.ip.overrides: a is not in the format host:count",
        "max.connections.per.ip.overrides",
        "a");
    assertRejected(
        "listeners: localhost:9092 is not in the format NAME://host:port",
        "listeners",
        "localhost:9092");
    assertRejected(
        "listeners: PLAINTEXT://:70000 has an invalid port", "listeners", "PLAINTEXT://:70000");
    assertRejected(
        "listeners: SSL uses TLS but has no key store. Set ssl.keystore.location",
        "listeners",
        "PLAINTEXT://:9092,SSL://:9093");
    assertRejected(
        "listeners: NEW has no security protocol. Add it to listener.security",
        "listeners",
        "PLAINTEXT://:9092,NEW://:9093");
    assertRejected(
        "listeners: [PLAINTEXT://:1, PLAINTEXT://:2] uses a listener name more than once",
        "listeners",
        "PLAINTEXT://:1,PLAINTEXT://:2");
    assertRejected(
        "advertised.listeners: PLAINTEXT://0.0.0.0:1 cannot be reached",
        "advertised.listeners",
        "PLAINTEXT://0.0.0.0:1");
    assertRejected(
        "advertised.listeners: SSL is not defined in listeners",
        "advertised.listeners",
        "SSL://a:1");
    assertRejected(
        "inter.broker.listener.name: X is not an advertised listener",
        "inter.broker.listener.name",
        "x");
    assertRejected(
        "control.plane.listener.name: PLAINTEXT cannot be used. It must be one of the advertised",
        "control.plane.listener.name",
        "PLAINTEXT");
    assertRejected(
        "zookeeper.connect: a:b is not a valid address. Use host:port", "zookeeper.connect", "a:b");
    assertRejected(
        "zookeeper.connect: chroot /a/ is not a valid path", "zookeeper.connect", "a:1/a/");
    assertRejected("process.roles: broker selects KRaft mode", "process.roles", "broker");
  }

  /**
   * The broker-wide ssl.client.auth must not apply to SASL_SSL listeners, or clients with a
   * password but no certificate could not authenticate (KIP-684).
   */
  @Test
  void saslSslListenerIgnoresBrokerWideSslClientAuth() {
    String[] settings = {
      "listeners", "PLAINTEXT://:1,SSL://:2,SASL_SSL://:3",
      "ssl.keystore.location", "/keys",
      "ssl.client.auth", "required"
    };
    BrokerConfig config = with(settings);

    assertEquals(ClientCertificates.NEEDED, clientAuthOf(config, "SSL"));
    assertEquals(ClientCertificates.NONE, clientAuthOf(config, "SASL_SSL"));
    assertEquals(
        List.of(
            "no effect: ssl.client.auth for SASL_SSL (SASL_SSL listeners request client"
                + " certificates only with listener.name.<listener>.ssl.client.auth)"),
        config.report().withoutEffectLines());

    settings[4] = "listener.name.sasl_ssl.ssl.client.auth";
    config = with(settings);
    assertEquals(ClientCertificates.NEEDED, clientAuthOf(config, "SASL_SSL"));
    assertEquals(List.of(), config.report().withoutEffectLines());
  }

  /**
   * Apache Kafka's documentation shows connections.max.reauth.ms with a listener and mechanism
   * prefix.
   */
  @Test
  void maxReauthMsCanBeSetPerMechanism() {
    BrokerConfig config =
        with(
            "listeners",
            "PLAINTEXT://:1,SASL_PLAINTEXT://:2",
            "sasl.enabled.mechanisms",
            "PLAIN,SCRAM-SHA-256,OAUTHBEARER",
            "connections.max.reauth.ms",
            "10",
            "listener.name.sasl_plaintext.oauthbearer.connections.max.reauth.ms",
            "3600000",
            "listener.name.sasl_plaintext.scram-sha-256.connections.max.reauth.ms",
            "0");

    assertEquals(
        Map.of("PLAIN", 10L, "SCRAM-SHA-256", 0L, "OAUTHBEARER", 3_600_000L),
        Objects.requireNonNull(config.listeners().security("SASL_PLAINTEXT").sasl())
            .maxSessionMs());
    assertEquals(new KeyReport(Map.of(), List.of()), config.report());
    assertRejected(
        "Invalid value soon for configuration connections.max.reauth.ms",
        "listener.name.a.plain.connections.max.reauth.ms",
        "soon");
  }

  /**
   * As in Apache Kafka, a sasl.jaas.config without a mechanism prefix, such as one copied from a
   * client config, must not override the JAAS file.
   */
  @Test
  void ignoresJaasConfigWithoutMechanismPrefix() {
    BrokerConfig config =
        with(
            "listeners", "PLAINTEXT://:1,SASL_PLAINTEXT://:2",
            "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256",
            "sasl.jaas.config", "Broker required;",
            "listener.name.sasl_plaintext.sasl.jaas.config", "Listener required;",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config", "Plain required;");

    assertEquals(
        Map.of("PLAIN", "Plain required;"),
        Objects.requireNonNull(config.listeners().security("SASL_PLAINTEXT").sasl()).jaas());
    assertEquals(
        List.of(
            "no effect: listener.name.sasl_plaintext.sasl.jaas.config, sasl.jaas.config (it must be"
                + " set per mechanism, as listener.name.<listener>.<mechanism>.sasl.jaas.config)"),
        config.report().withoutEffectLines());
  }

  private static ClientCertificates clientAuthOf(BrokerConfig config, String listener) {
    return Objects.requireNonNull(config.listeners().security(listener).tls()).clientCertificates();
  }

  /**
   * If Castellan silently ignored a custom policy or principal builder class, clients could bypass
   * the restrictions of that class on every broker that has been migrated to Castellan.
   */
  @Test
  void rejectsCustomPolicyAndPrincipalBuilderClasses() {
    String reason =
        " is not supported. Castellan cannot load Apache Kafka plugins, and ignoring this one would"
            + " allow any topic to be created. Remove the key to run without it";
    assertRejected(
        "create.topic.policy.class.name: org.example.Names" + reason,
        "create.topic.policy.class.name",
        "org.example.Names");
    assertRejected(
        "listener.name.a.principal.builder.class: org.example.Names is not supported",
        "listener.name.a.principal.builder.class",
        "org.example.Names");
    assertEquals(
        List.of(),
        with(
                "principal.builder.class",
                "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder")
            .report()
            .withoutEffectLines());
  }

  @Test
  void validatesListenerPrefixedKeys() {
    assertRejected(
        "Invalid value -1 for configuration max.connections: ",
        "listener.name.inside.max.connections",
        "-1");
  }

  @Test
  void reportsUnknownAndIneffectiveConfigProperties() {
    KeyReport report =
        with("background.threads", "4", "sasl.login.class", "x", "log.dris", "/a").report();

    assertEquals(List.of("background.threads"), report.withoutEffect().get(KeyEffect.SELF_SIZED));
    assertEquals(List.of("sasl.login.class"), report.withoutEffect().get(KeyEffect.SECURITY));
    assertEquals(List.of("unknown key log.dris, did you mean log.dirs?"), report.unknown());
    assertEquals(
        "no effect: background.threads (Castellan sizes its threads and queues from the machine)",
        report.withoutEffectLines().get(0));
  }

  @Test
  void reportsKeysThatCannotBeSetPerListener() {
    BrokerConfig config =
        with(
            "listener.name.plaintext.max.connections", "5",
            "listener.name.plaintext.max.connection.creation.rate", "9",
            "listener.name.plaintext.log.retention.hours", "1");

    assertEquals(Map.of("PLAINTEXT", 5), config.sockets().maxConnectionsByListener());
    assertEquals(Map.of("PLAINTEXT", 9), config.sockets().connectionRateByListener());
    assertEquals(
        List.of(
            "no effect: listener.name.plaintext.log.retention.hours (it applies to the whole broker"
                + " and cannot be set per listener)"),
        config.report().withoutEffectLines());
  }

  @Test
  void rejectsGroupConfigsOutsideConfiguredMinAndMax() {
    assertRejected(
        "group.consumer.session.timeout.ms: 44999 is out of range. It must be >="
            + " group.consumer.min.session",
        "group.consumer.session.timeout.ms",
        "44999");
    assertRejected(
        "group.share.heartbeat.interval.ms: 5000 is out of range. It must be <="
            + " group.share.max.heartbeat",
        "group.share.max.heartbeat.interval.ms",
        "4000");
    assertRejected(
        "group.streams.num.standby.replicas: 3 is out of range. It must be <="
            + " group.streams.max.standby.replicas (2)",
        "group.streams.num.standby.replicas",
        "3");
    assertRejected(
        "group.share.heartbeat.interval.ms: 45000 is out of range. It must be <"
            + " group.share.session.timeout.ms (45000)",
        "group.share.heartbeat.interval.ms",
        "45000",
        "group.share.max.heartbeat.interval.ms",
        "45000");
  }

  @Test
  void toStringOmitsPasswords() {
    assertFalse(with("ssl.key.password", "hunter2").toString().contains("hunter2"));
  }

  @Test
  void topicsInheritBrokerDefaultsWithUnitConversion() {
    Settings broker =
        with("log.retention.minutes", "3", "log.retention.hours", "9", "log.roll.hours", "2")
            .settings();

    TopicConfig topic =
        TopicConfig.of(Map.of("segment.bytes", "2000", "cleanup.policy", "compact"), broker);

    assertEquals(180_000, topic.retentionMs());
    assertEquals(7_200_000, topic.segmentMs());
    assertEquals(2000, topic.segmentBytes());
    assertTrue(topic.compact());
    assertFalse(topic.delete());
    assertEquals(-1, with("log.retention.hours", "-1").topicDefaults().retentionMs());
    assertEquals(
        "Unknown topic config name: retention",
        errorMessage(() -> TopicConfig.of(Map.of("retention", "1"), broker)));
  }

  @Test
  void skipsInvalidAndUnknownStoredTopicConfigs() {
    List<String> problems = new ArrayList<>();
    Map<String, String> usable =
        TopicConfig.usable(
            Map.of("retention.ms", "-1", "segment.bytes", "13", "key.of.tomorrow", "1"),
            problems::add);

    assertEquals(Map.of("retention.ms", "-1"), usable);
    assertEquals(1, problems.size());
    assertTrue(problems.get(0).startsWith("Invalid value 13 for configuration segment.bytes"));
  }

  @Test
  void unsetTimestampBeforeMaxMsDefaultsToTimestampDifferenceMaxMs() {
    TopicConfig topic =
        with(
                "log.message.timestamp.difference.max.ms",
                "5",
                "log.message.timestamp.after.max.ms",
                "7")
            .topicDefaults();

    assertEquals(5, topic.timestampBeforeMaxMs());
    assertEquals(7, topic.timestampAfterMaxMs());
  }

  /**
   * Returns a non-default value for the key, together with any other keys needed to make it valid.
   */
  private static Map<String, String> nonDefaultValue(ConfigKey key) {
    return switch (key.name()) {
      case "listeners" -> Map.of(key.name(), "PLAINTEXT://:9100");
      case "advertised.listeners" -> Map.of(key.name(), "PLAINTEXT://elsewhere:9092");
      case "listener.security.protocol.map" -> Map.of(key.name(), "PLAINTEXT:PLAINTEXT");
      // A non-default value for these inter-broker and control plane properties must name an
      // existing listener, so add an SSL listener.
      case "security.inter.broker.protocol",
          "inter.broker.listener.name",
          "control.plane.listener.name" ->
          Map.of(
              key.name(),
              "SSL",
              "listeners",
              "PLAINTEXT://:9092,SSL://:9093",
              "listener.security.protocol.map",
              "PLAINTEXT:PLAINTEXT,SSL:PLAINTEXT");
      case "sasl.jaas.config" -> Map.of("listener.name.sasl_ssl.gssapi.sasl.jaas.config", "other");
      case "authorizer.class.name" -> Map.of(key.name(), "kafka.security.authorizer.AclAuthorizer");
      case "config.providers" ->
          Map.of(
              key.name(),
              "env",
              "config.providers.env.class",
              "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
              "broker.rack",
              "${env:PATH}");
      case "replica.selector.class" ->
          Map.of(key.name(), "org.apache.kafka.common.replica.RackAwareReplicaSelector");
      case "ssl.endpoint.identification.algorithm",
          "zookeeper.ssl.endpoint.identification.algorithm" ->
          Map.of(key.name(), "");
      case "num.io.threads", "num.network.threads" -> Map.of(key.name(), "64");
      case "queued.max.request.bytes" -> Map.of(key.name(), "200000000");
      case "zookeeper.connect" -> Map.of(key.name(), "elsewhere:2181");
      case "max.connections.per.ip.overrides" -> Map.of(key.name(), "a:1");
      case "broker.id.generation.enable" -> Map.of(key.name(), "false", "broker.id", "0");
      case "inter.broker.protocol.version", "log.message.format.version" ->
          Map.of(key.name(), "2.8");
      case "group.streams.max.standby.replicas" ->
          Map.of(key.name(), "1", "group.streams.num.standby.replicas", "2");
      default ->
          BOUND.matcher(key.name()).matches()
              ? Map.of(key.name(), key.name().contains(".min.") ? "99999" : "1")
              : Map.of(key.name(), simpleNonDefault(key));
    };
  }

  private static String simpleNonDefault(ConfigKey key) {
    if (key.allowed() instanceof Allowed.OneOf oneOf) {
      return oneOf.words().stream()
          .filter(w -> !w.equals(key.defaultText()))
          .findFirst()
          .orElseThrow();
    }
    return switch (key.type()) {
      case BOOLEAN -> "true".equals(key.defaultText()) ? "false" : "true";
      case INT, SHORT, LONG -> number(key);
      case DOUBLE -> "0.25";
      case STRING, LIST, CLASS, PASSWORD -> "other";
    };
  }

  private static String number(ConfigKey key) {
    long value = key.defaultText() == null ? 7 : Long.parseLong(key.defaultText());
    for (long candidate : new long[] {value / 2, value + 1, value - 1}) {
      if (candidate != value && candidate > 0 && key.allowed().objection(candidate) == null) {
        return Long.toString(candidate);
      }
    }
    return "1";
  }

  private static List<Object> parsedRecords(BrokerConfig c) {
    return List.of(
        c.identity(),
        c.listeners(),
        Objects.requireNonNullElse(c.authorizer(), "none"),
        c.sockets(),
        c.zooKeeper(),
        c.logs(),
        c.cleaner(),
        c.topicDefaults(),
        c.topicCreation(),
        c.controller(),
        c.fetch(),
        c.replication(),
        c.producers(),
        c.groups(),
        c.consumerGroups(),
        c.streamsGroups(),
        c.offsets(),
        c.transactions(),
        c.shareGroups(),
        BrokerThreadCounts.of(c.settings(), 64),
        SocketLimits.eventLoops(c.settings(), null, 64),
        LogDirLimits.of(c.settings()),
        ConnectionTimeouts.ofBroker(c.settings()),
        FailoverSettings.of(c.settings()),
        AllowedCertificateChanges.allowed(c.settings(), "SSL"),
        inheritedByGroups(c.settings()),
        boundsOfShareGroups(c.settings()),
        c.shareState(),
        ShareGroupDeadLetterSettings.of(c.settings()),
        c.clients(),
        DelegationTokenSettings.of(c.settings()),
        DynamicConfigPasswordCipher.of(c.settings()));
  }

  private static Map<String, String> inheritedByGroups(Settings broker) {
    Settings group = GroupConfig.settings(Map.of(), broker);
    Map<String, String> values = new TreeMap<>();
    for (ConfigKey key : ConfigTable.group().keys()) {
      if (key.effect() == KeyEffect.OBEYED) {
        values.put(key.name(), String.valueOf(group.text(key.name())));
      }
    }
    return values;
  }

  /**
   * Sets each integer share group config too high and returns the error messages, which state the
   * allowed range.
   */
  private static List<String> boundsOfShareGroups(Settings broker) {
    return ConfigTable.group().keys().stream()
        .filter(key -> key.name().startsWith("share.") && key.effect() == KeyEffect.OBEYED)
        .filter(key -> key.type() == ValueType.INT)
        .map(ConfigKey::name)
        .map(name -> errorMessage(() -> GroupConfig.check(Map.of(name, "2147483647"), broker)))
        .toList();
  }

  private static BrokerConfig with(String... pairs) {
    Map<String, String> entries = new TreeMap<>(MINIMAL);
    for (int i = 0; i < pairs.length; i += 2) {
      entries.put(pairs[i], pairs[i + 1]);
    }
    return BrokerConfig.of(entries);
  }

  private static void assertRejected(String start, String... pairs) {
    String text = errorMessage(() -> with(pairs));
    assertTrue(text.startsWith(start), text);
  }

  private static String errorMessage(Executable attempt) {
    return String.valueOf(assertThrows(ConfigException.class, attempt).getMessage());
  }
}
