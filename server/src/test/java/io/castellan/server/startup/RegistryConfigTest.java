package io.castellan.server.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.tls.TestKeyStoreGenerator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The file and the variables of Confluent's Schema Registry. Spaces separate the settings. */
class RegistryConfigTest {
  private static final String BROKER =
      "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 KAFKA_ZOOKEEPER_CONNECT=127.0.0.1:1 KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:2 ";

  @TempDir Path directory;

  private ServerCommandLineOptions files(String registry, String broker) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("schema-registry.properties"), registry.replace(' ', '\n'));
    String lines =
        "zookeeper.connect=127.0.0.1:1 listeners=PLAINTEXT://127.0.0.1:2 log.dirs=%s %s"
            .formatted(directory.resolve("data"), broker);
    Path server =
        Files.writeString(directory.resolve("server.properties"), lines.replace(' ', '\n'));
    return ServerCommandLineOptions.parse(
        List.of(
            "--server-properties=" + server,
            "--schema-registry",
            "--schema-registry-properties=" + file));
  }

  private EnvVarConfigLoader variables(String settings, String... overrides) {
    Map<String, String> environment =
        new HashMap<>(Map.of("CASTELLAN_DATA_DIR", directory.toString()));
    for (String setting : settings.split(" +", -1)) {
      environment.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
    }
    return new EnvVarConfigLoader(List.of(overrides), environment, Map.of(), directory);
  }

  private static SchemaRegistryConfig registry(ServerConfig config) {
    return Objects.requireNonNull(config.schemaRegistry());
  }

  private static int port(ServerConfig config) {
    return registry(config).listeners().get(0).address().getPort();
  }

  @Test
  void fileSetsWhatTheBrokersKeysDoNot() throws IOException {
    ServerConfig config =
        ServerConfig.load(
            files(
                "kafkastore.bootstrap.servers=PLAINTEXT://k:9092 debug=false kafkastore.topic=_theirs schema.registry.group.id=g"
                    + " schema.compatibility.level=full_transitive mode.mutability=false authentication.method=NONE compression.enable=true"
                    + " resource.extension.class=io.confluent.kafka.schemaregistry.rulehandler.RuleSetResourceExtension",
                "castellan.schema.registry.group.id=ours"),
            Map.of(),
            Map.of());
    assertEquals(8081, port(config));
    assertEquals("_theirs ours", registry(config).topic() + " " + registry(config).group());
    assertEquals(
        new SchemaRegistryConfig.Policy("FULL_TRANSITIVE", false, true, false),
        registry(config).policy());
    assertEquals(2, config.warnings().size(), config.warnings()::toString);
    assertTrue(
        config.warnings().get(0).contains("line 8: compression.enable"),
        config.warnings()::toString);
    assertTrue(
        config.warnings().get(1).contains("line 4: schema.registry.group.id: ignored"),
        config.warnings()::toString);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          debug=true schema.compatibility.level=sideways | | line 2: schema.compatibility.level: Invalid value
          mode.mutability=maybe                 | | line 1: mode.mutability: Invalid value
          listeners=0.0.0.0:8081                | | line 1: listeners: 0.0.0.0:8081 is not a listener
          listeners=http://h:99999              | | line 1: listeners: :99999 is not a valid address
          host.name=\\u12                       | | line 1
          authentication.method=BASIC           | | line 1: authentication.method: this access control
          resource.extension.class=a.RuleSetResourceExtension,a.SchemaRegistrySecurityResourceExtension | | line 1: resource.extension.class: this access control
          rest.servlet.initializor.classes=a.B  | | line 1: rest.servlet.initializor.classes: this access control
          oauthbearer.jwks.endpoint.url=file:/k | | line 1: oauthbearer.jwks.endpoint.url: this access control
          auth.ssl.principal.mapping.rules=RULE:^CN=(a)$/$1/ | | line 1: auth.ssl.principal.mapping.rules: this access control
          confluent.schema.registry.auth.mechanism=JETTY_AUTH | | line 1: confluent.schema.registry.auth.mechanism: this access control
          confluent.metadata.bootstrap.server.urls=http://m:1 | | line 1: confluent.metadata.bootstrap.server.urls: this access control
          ssl.spire.enabled=true                | | line 1: ssl.spire.enabled: this access control
          metadata.encoder.secret=hunter2       | | line 1: metadata.encoder.secret: the registry cannot encrypt
          leader.eligibility=false              | | line 1: leader.eligibility: every node
          ssl.client.auth=true                  | | line 1: ssl.client.auth: client certificates need an https
          listeners=https://h:1 ssl.client.authentication=YES | | line 2: ssl.client.authentication: Invalid value
          listeners=https://h:1 | castellan.schema.registry.listener=:1 | line 1: listeners: castellan.schema.registry.listener=:1 would turn
          listeners=https://h:1 ssl.client.auth=true | listener.name.registry.ssl.client.auth=none | line 2: ssl.client.auth: listener.name
          listeners=a://h:1,b://h:2 listener.protocol.map=a:https,b:https listener.name.b.ssl.client.auth=true | | line 3: listener.name.b.ssl.client.auth: the registry's HTTPS
          """)
  void checkNamesTheLineThatStopsTheStart(String registry, String broker, String expected)
      throws IOException {
    ServerCommandLineOptions options = files(registry, Objects.requireNonNullElse(broker, ""));
    String error =
        assertThrows(
                ConfigException.class, () -> ConfigCheckCommand.run(options, Map.of(), Map.of()))
            .toString();
    assertTrue(error.contains("schema-registry.properties: " + expected), error);
    assertFalse(error.contains("hunter2"), error);
  }

  @Test
  void remedyForBasicAuthenticationKeepsAnonymousClientsOut() {
    String logins =
        BROKER.strip()
            + ",LOGINS://127.0.0.1:3 KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,LOGINS:SASL_PLAINTEXT"
            + " KAFKA_LISTENER_NAME_LOGINS_SASL_ENABLED_MECHANISMS=PLAIN SCHEMA_REGISTRY_LISTENERS=http://0.0.0.0:8081"
            + " SCHEMA_REGISTRY_AUTHENTICATION_REALM=Registry";
    String error =
        assertThrows(
                ConfigException.class,
                () -> variables(logins + " SCHEMA_REGISTRY_AUTHENTICATION_METHOD=BASIC"))
            .toString();
    assertTrue(error.contains("First add its users to an advertised SASL listener"), error);
    SchemaRegistryConfig registry =
        registry(
            variables(
                    logins,
                    "listener.name.logins.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"secret\";")
                .config());
    assertEquals(List.of("LOGINS"), registry.loginListeners());
    assertFalse(registry.allowsAnonymous());
  }

  @Test
  void imagesVariablesTurnTheRegistryOn() {
    ServerConfig confluent =
        variables(
                BROKER
                    + "SCHEMA_REGISTRY_LISTENERS=\"http://0.0.0.0:18081\" SCHEMA_REGISTRY_HOST_NAME=sr SCHEMA_REGISTRY_PORT=tcp://10.0.0.1:8081"
                    + " SCHEMA_REGISTRY_MASTER_ELIGIBILITY=true SCHEMA_REGISTRY_HEAP_OPTS=-Xmx1g SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL=full",
                SchemaRegistryConfig.LISTENER + "=" + SchemaRegistryConfig.CONTAINER_LISTENER)
            .config();
    assertEquals(18081, port(confluent));
    assertEquals("FULL", registry(confluent).policy().compatibilityLevel());
    assertEquals(List.of(), confluent.warnings());

    ServerConfig bitnami =
        variables(
                BROKER
                    + "SCHEMA_REGISTRY_KAFKA_BROKERS=k:9092 SCHEMA_REGISTRY_AVRO_COMPATIBILY_LEVEL=none")
            .config();
    assertEquals(8081, port(bitnami));
    assertEquals("NONE", registry(bitnami).policy().compatibilityLevel());

    assertEquals(9, port(variables(BROKER + "CASTELLAN_SCHEMA_REGISTRY_LISTENER=:9").config()));
    assertNull(
        variables(BROKER + "SCHEMA_REGISTRY_URL=http://sr:8081 SCHEMA_REGISTRY_DEBUG=true")
            .config()
            .schemaRegistry());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          KAFKASTORE_BOOTSTRAP_SERVERS="a:1,b:2," | a:1,b:2 (PLAINTEXT)
          KAFKASTORE_BOOTSTRAP_SERVERS=PLAINTEXT://a:1,PLAINTEXT_HOST://localhost:2,SSL://a:3 | a:1 (PLAINTEXT)
          KAFKASTORE_BOOTSTRAP_SERVERS=INTERNAL://a:1 SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL=z:2 | a:1 (PLAINTEXT)
          KAFKA_BROKERS=SSL://a:1 KAFKA_BOOTSTRAP_SERVERS=b:2 | a:1 (SSL)
          KAFKASTORE_CONNECTION_URL=z:2/kafka | the brokers of ZooKeeper z:2/kafka (PLAINTEXT)
          """)
  void variablesWithoutABrokersRunOnlyTheRegistry(String settings, String cluster) {
    ServerConfig config = variables("SCHEMA_REGISTRY_" + settings).config();
    assertNull(config.broker());
    assertNull(config.zooKeeper());
    assertEquals(cluster, Objects.requireNonNull(config.standaloneRegistry()).store().toString());
    assertTrue(
        config.warnings().get(0).contains("open to the network"), config.warnings()::toString);
  }

  @Test
  void emptyVariableTurnsHostNameVerificationOff() {
    ServerConfig config =
        variables(
                "SCHEMA_REGISTRY_KAFKA_BROKERS=SSL://a:1 SCHEMA_REGISTRY_KAFKASTORE_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM=")
            .config();
    assertEquals(
        KafkaClientSecurityConfig.readTls(Map.of("ssl.endpoint.identification.algorithm", "")),
        Objects.requireNonNull(config.standaloneRegistry()).store().security().tls());
  }

  @Test
  void shippedFileIsAcceptedAlsoWithQuotesAndComments() throws IOException {
    ServerCommandLineOptions inBroker =
        files(
            "listeners=http://127.0.0.1:8081, kafkastore.bootstrap.servers=\"PLAINTEXT://k:1\"\t#\tbrokers kafkastore.topic='_s'"
                + " metadata.encoder.secret=REPLACE_ME_WITH_HIGH_ENTROPY_STRING"
                + " metadata.encoder.old.secret='REPLACE_ME_WITH_HIGH_ENTROPY_STRING'"
                + " resource.extension.class=io.confluent.dekregistry.DekRegistryResourceExtension\t#\tkeys",
            "");
    assertEquals("_s", registry(ServerConfig.load(inBroker, Map.of(), Map.of())).topic());
    var alone =
        ServerCommandLineOptions.parse(
            List.of("--standalone-registry", directory + "/schema-registry.properties"));
    assertEquals(
        "The schema registry would use topic _s of k:1 (PLAINTEXT)",
        ConfigCheckCommand.run(alone, Map.of(), Map.of()).get(0));
  }

  @Test
  void fileThatSpellsOutItsDefaultsIsAccepted() throws Exception {
    Path keys = TestKeyStoreGenerator.make(directory.resolve("keys.p12"), "CN=sr", "ip:127.0.0.1");
    String defaults =
        """
        auth.ssl.principal.mapping.rules=DEFAULT
        confluent.schema.registry.auth.ssl.principal.mapping.rules=DEFAULT
        confluent.schema.registry.auth.mechanism=SSL confluent.schema.registry.authorizer.class=
        confluent.metadata.bootstrap.server.urls= confluent.metadata.server.urls.max.age.ms=600000
        confluent.metadata.http.auth.credentials.provider=BASIC
        confluent.metadata.basic.auth.credentials.provider=USER_INFO
        confluent.metadata.ssl.endpoint.identification.algorithm=HTTPS
        oauthbearer.sub.claim.name=sub oauthbearer.groups.claim.name=groups
        oauthbearer.jwks.endpoint.refresh.ms=3600000 oauthbearer.clock.skew.seconds=30
        authentication.method=NONE authentication.realm= authentication.roles=*
        resource.extension.class= rest.servlet.initializor.classes= ssl.spire.enabled=false
        leader.eligibility=true mode.mutability=true schema.compatibility.level=backward port=8081
        ssl.client.auth=false ssl.client.authentication=NONE ssl.protocol=TLS ssl.provider=
        ssl.truststore.type=JKS ssl.enabled.protocols= ssl.keymanager.algorithm=
        kafkastore.security.protocol=PLAINTEXT kafkastore.sasl.mechanism=GSSAPI
        kafkastore.ssl.protocol=TLS kafkastore.ssl.keystore.type=JKS kafkastore.connection.url=
        kafkastore.topic.replication.factor=3 kafkastore.bootstrap.servers=k:1
        """;
    String https =
        "listeners=https://127.0.0.1:1 ssl.keystore.location=%s ssl.keystore.password=%s"
            .formatted(keys, TestKeyStoreGenerator.PASSWORD);
    for (String listener : List.of("listeners=http://127.0.0.1:1", https)) {
      ServerConfig inBroker = ServerConfig.load(files(defaults + listener, ""), Map.of(), Map.of());
      assertEquals(1, port(inBroker));
      assertFalse(
          inBroker.warnings().toString().contains("line 1:"), inBroker.warnings()::toString);
      var alone =
          ServerCommandLineOptions.parse(
              List.of("--standalone-registry", directory + "/schema-registry.properties"));
      assertEquals(
          "The schema registry would use topic _schemas of k:1 (PLAINTEXT)",
          ConfigCheckCommand.run(alone, Map.of(), Map.of()).get(0));
    }
  }

  @Test
  void tlsVariablesDoNotMixWithTheBrokers() throws Exception {
    Path keys = TestKeyStoreGenerator.make(directory.resolve("keys.p12"), "CN=sr", "ip:127.0.0.1");
    String https =
        BROKER
            + "SCHEMA_REGISTRY_LISTENERS=https://:1,http://:2 KAFKA_SSL_KEY_PASSWORD=other"
            + " SCHEMA_REGISTRY_SSL_KEYSTORE_LOCATION=%s SCHEMA_REGISTRY_SSL_KEYSTORE_PASSWORD=%s"
                .formatted(keys, TestKeyStoreGenerator.PASSWORD);
    EnvVarConfigLoader loader =
        variables(https + " SCHEMA_REGISTRY_SSL_CLIENT_AUTHENTICATION=REQUIRED");
    List<SchemaRegistryConfig.Listener> listeners = registry(loader.config()).listeners();
    assertEquals(
        TlsSettings.ClientCertificates.NEEDED,
        Objects.requireNonNull(listeners.get(0).tls()).clientCertificates());
    assertNull(listeners.get(1).tls());
    assertFalse(
        loader.describe().toString().contains("password=" + TestKeyStoreGenerator.PASSWORD));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=k:x | SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: k:x is not a valid address
          SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL=z:x | SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL: z:x is not a valid address
          SCHEMA_REGISTRY_KAFKA_BROKERS=SSL://k:1 SCHEMA_REGISTRY_KAFKASTORE_SECURITY_PROTOCOL=PLAINTEXT | SCHEMA_REGISTRY_KAFKA_BROKERS: no address is for
          SCHEMA_REGISTRY_KAFKA_BROKERS=k:1 SCHEMA_REGISTRY_KAFKASTORE_SECURITY_PROTOCOL=TLS | SCHEMA_REGISTRY_KAFKASTORE_SECURITY_PROTOCOL: security.protocol: TLS
          SCHEMA_REGISTRY_KAFKA_BROKERS=k:1 SCHEMA_REGISTRY_MASTER_ELIGIBILITY=no | SCHEMA_REGISTRY_MASTER_ELIGIBILITY: no is not true or false
          SCHEMA_REGISTRY_KAFKA_BROKERS=SASL_SSL://k:1 | kafkastore.sasl.jaas.config is not set
          SCHEMA_REGISTRY_KAFKA_BROKERS=k:1 SCHEMA_REGISTRY_KAFKASTORE_TOPIC=a/b | SCHEMA_REGISTRY_KAFKASTORE_TOPIC: a/b is not
          SCHEMA_REGISTRY_KAFKA_BROKERS=k:1 SCHEMA_REGISTRY_LISTENERS=https://:1 | SCHEMA_REGISTRY_LISTENERS: HTTPS needs a key store
          SCHEMA_REGISTRY_KAFKA_BROKERS=k:1 SCHEMA_REGISTRY_AUTHENTICATION_METHOD=BASIC SCHEMA_REGISTRY_AUTHENTICATION_REALM=R | there is no JAAS section R
          SCHEMA_REGISTRY_KAFKA_BROKERS=k:1 SCHEMA_REGISTRY_AUTHENTICATION_METHOD=BEARER | SCHEMA_REGISTRY_AUTHENTICATION_METHOD: this access control
          KAFKA_BROKER_ID=1 SCHEMA_REGISTRY_LISTENERS=http://:1 SCHEMA_REGISTRY_AUTHENTICATION_METHOD=BASIC | SCHEMA_REGISTRY_AUTHENTICATION_METHOD: this access control
          """)
  void errorNamesTheVariable(String settings, String expected) {
    String error = assertThrows(ConfigException.class, () -> variables(settings)).toString();
    assertTrue(error.contains(expected), error);
  }
}
