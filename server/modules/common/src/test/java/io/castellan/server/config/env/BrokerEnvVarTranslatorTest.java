package io.castellan.server.config.env;

import static io.castellan.server.config.env.FakeContainer.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.config.InitialScramUsers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerEnvVarTranslatorTest {
  private final FakeContainer container;

  BrokerEnvVarTranslatorTest(@TempDir Path root) {
    container = new FakeContainer(root);
  }

  @Test
  void derivesListenersFromConfluentAdvertisedListenersVariable() {
    Map<String, String> config =
        container.broker(
            """
            KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181
            KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://broker:29092,PLAINTEXT_HOST://[::1]:9092
            KAFKA_CONFLUENT_METRICS_REPORTER_SECURITY_PROTOCOL=SASL_SSL
            CONFLUENT_METRICS_ENABLE=true
            KAFKA_JMX_PORT=9101
            """);

    assertEquals(
        "PLAINTEXT://0.0.0.0:29092,PLAINTEXT_HOST://0.0.0.0:9092", config.get("listeners"));
    assertFalse(config.containsKey("offsets.topic.replication.factor"), "keeps Apache's default");
  }

  @ParameterizedTest
  @CsvSource({
    "KAFKA_LISTENER_NAME_SASL__HOST_SCRAM___SHA___256_SASL_JAAS_CONFIG",
    "KAFKA_LISTENER_NAME_SASL_HOST_SCRAM-SHA-256_SASL_JAAS_CONFIG",
    "KAFKA_CFG_LISTENER_NAME_SASL_HOST_SCRAM_SHA_256_SASL_JAAS_CONFIG"
  })
  void listenerAndMechanismNamesMayContainUnderscoresAndHyphens(String name) {
    assertHas(
        "listener.name.sasl_host.scram-sha-256.sasl.jaas.config=x",
        container.broker("KAFKA_LISTENERS=SASL://:1,SASL_HOST://:2\n" + name + "=x"));
  }

  @Test
  void confluentKeyStoreAndPasswordsComeFromSecretsDirectory() throws IOException {
    container.write("/etc/kafka/secrets/creds", "pass word\n");

    assertHas(
        """
        ssl.keystore.location=%s
        ssl.keystore.password=pass word
        ssl.key.password=pass word
        ssl.endpoint.identification.algorithm=
        """
            .formatted(container.path("/etc/kafka/secrets/kafka.jks")),
        container.broker(
            """
            KAFKA_ADVERTISED_LISTENERS=SSL://broker:9093
            KAFKA_SSL_KEYSTORE_FILENAME=kafka.jks
            KAFKA_SSL_KEYSTORE_CREDENTIALS=creds
            KAFKA_SSL_KEY_CREDENTIALS=creds
            KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM=
            """));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a:1:1, b:2:1:compact | ''",
        "\"a:1:1,b:2:1:compact\" | ''",
        "a:1:1;b:2:1:compact | ;",
        "'a:1:1\nb:2:1:compact\n' | $'\\n'"
      })
  void wurstmeisterCreateTopicsVariableIsSplitAtConfiguredSeparator(
      String topics, String separator) {
    Map<String, String> variables =
        Map.of("KAFKA_CREATE_TOPICS", topics, "KAFKA_CREATE_TOPICS_SEPARATOR", separator);

    assertHas(
        "castellan.initial.topics=a:1:1 b:2:1:compact",
        Objects.requireNonNull(container.read(variables).broker()).values());
  }

  @Test
  void passesTheKeysOfTieredStorageAndTellsPathsFromSecretFiles() throws IOException {
    container.write("/run/secret", "s3cret\n");

    assertHas(
        """
        rsm.config.storage.aws.secret.access.key=s3cret
        rsm.config.encryption.key.pairs.a.private.key.file=/keys/a.pem
        rlmm.config.remote.log.metadata.topic.replication.factor=1
        """,
        container.broker(
            """
            KAFKA_RSM_CONFIG_STORAGE_AWS_SECRET_ACCESS_KEY_FILE=%s
            KAFKA_RSM_CONFIG_ENCRYPTION_KEY_PAIRS_A_PRIVATE_KEY_FILE=/keys/a.pem
            KAFKA_RLMM_CONFIG_REMOTE_LOG_METADATA_TOPIC_REPLICATION_FACTOR=1
            """
                .formatted(container.path("/run/secret"))));
  }

  @Test
  void createTopicsVariableAllowsCommaInCleanupPolicy() {
    assertHas(
        "castellan.initial.topics=a:1:1:compact,delete delete:1:1",
        container.broker("KAFKA_CREATE_TOPICS=a:1:1:compact,delete,delete:1:1"));
  }

  @Test
  void bitnamiAdvertisedListenersDoNotChangeListeningPort() {
    Map<String, String> config =
        container.broker(
            """
            KAFKA_CFG_ZOOKEEPER_CONNECT=zookeeper:2181
            KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092
            """);

    assertNull(config.get("listeners"));
    assertHas("offsets.topic.replication.factor=1\ntransaction.state.log.min.isr=1", config);
  }

  @Test
  void bitnamiControllerListenerImpliesCombinedKraftNode() {
    assertHas(
        """
        process.roles=broker,controller
        controller.quorum.voters=7@localhost:9094
        cluster.id=abcdefghijklmnopqrstuv
        """,
        container.broker(
            """
            KAFKA_ENABLE_KRAFT=yes
            KAFKA_BROKER_ID=7
            KAFKA_KRAFT_CLUSTER_ID=abcdefghijklmnopqrstuv
            KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9094
            """));
  }

  @Test
  void bitnamiInitialControllersBecomeVoters() {
    assertHas(
        "controller.quorum.voters=0@a:9093,1@b:9093",
        container.broker(
            """
            KAFKA_CFG_PROCESS_ROLES=controller
            KAFKA_INITIAL_CONTROLLERS=0@a:9093:bcdefghijklmnopqrstuvw,1@b:9093:cdefghijklmnopqrstuv-_
            """));
  }

  @Test
  void quoteInBitnamiPasswordCannotInjectJaasOptions() throws IOException {
    String password = "x\" user_evil=\"y\\";
    Path secret = container.write("/run/secrets/broker", password + "\n");

    Map<String, String> config =
        container.broker(
            """
            KAFKA_CFG_LISTENERS=INTERNAL://:9093,CLIENT://:9092
            KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=INTERNAL:SASL_PLAINTEXT,CLIENT:SASL_PLAINTEXT
            KAFKA_CLIENT_USERS=alice,bob
            KAFKA_CLIENT_PASSWORDS=a=1,b%2
            KAFKA_INTER_BROKER_USER=broker
            KAFKA_INTER_BROKER_PASSWORD_FILE=\
            """
                + secret);

    Map<String, String> all = Map.of("alice", "a=1", "bob", "b%2", "broker", password);
    assertEquals(all, plainUsers(config, "internal"));
    assertEquals(Map.of("alice", "a=1", "bob", "b%2"), plainUsers(config, "client"));
    assertEquals(all, InitialScramUsers.parse(config.getOrDefault(InitialScramUsers.KEY, "")));
  }

  @Test
  void bitnamiBrokerLogsInToControllerListenerThatItDoesNotBind() {
    Map<String, String> config =
        container.broker(
            """
            KAFKA_CFG_PROCESS_ROLES=broker
            KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@a:9093
            KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT
            KAFKA_CONTROLLER_PASSWORD=secret
            """);

    assertEquals(Map.of("controller_user", "secret"), plainUsers(config, "controller"));
  }

  @Test
  void bitnamiUsersReplaceOnlyJaasFileThatDoesNotExist() throws IOException {
    Map<String, String> variables =
        FakeContainer.variables(
            "KAFKA_CFG_LISTENERS=CLIENT://:1\nKAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SASL_PLAINTEXT\n"
                + "KAFKA_CLIENT_USER=old\nKAFKA_CLIENT_PASSWORD=secret");
    String property = EnvironmentDrivenServerSetup.JAAS_FILE_PROPERTY;
    Map<String, String> properties = Map.of(property, container.path("/jaas.conf").toString());

    ServerConfigFromEnvVars missing =
        ServerConfigFromEnvVars.read(variables, List.of(), properties, container.root());
    container.write("/jaas.conf", "");
    ServerConfigFromEnvVars mounted =
        ServerConfigFromEnvVars.read(variables, List.of(), properties, container.root());

    assertEquals(
        Map.of("old", "secret"),
        plainUsers(Objects.requireNonNull(missing.broker()).values(), "client"));
    assertFalse(missing.setup().hasJaasFile());
    assertEquals(properties, mounted.setup().systemProperties());
  }

  private static Map<String, String> plainUsers(Map<String, String> config, String listener) {
    String key = "listener.name." + listener + ".plain.sasl.jaas.config";
    return JaasSection.parse("KafkaServer", config.getOrDefault(key, "")).users();
  }

  @Test
  void bitnamiTlsRequiresClientCertificatesByDefault() throws IOException {
    Path keyStore = container.write("/bitnami/kafka/config/certs/kafka.keystore.jks", "");
    Path trustStore = container.write("/opt/bitnami/kafka/config/certs/kafka.truststore.jks", "");

    assertHas(
        """
        ssl.client.auth=required
        listener.name.external.ssl.client.auth=none
        ssl.keystore.location=%s
        ssl.truststore.location=%s
        ssl.truststore.password=secret
        """
            .formatted(keyStore, trustStore),
        container.broker(
            """
            KAFKA_CFG_LISTENERS=SSL://:9093,EXTERNAL://:9094
            KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=SSL:SSL,EXTERNAL:SSL
            KAFKA_TLS_EXTERNAL_CLIENT_AUTH=none
            KAFKA_CERTIFICATE_PASSWORD=secret
            """));
  }

  @Test
  void variablesTakePrecedenceOverMountedServerProperties() throws IOException {
    container.write("/mnt/shared/config/server.properties", "num.partitions=2\nbroker.rack=a\n");

    assertHas("num.partitions=3\nbroker.rack=a", container.broker("KAFKA_NUM_PARTITIONS=3"));
  }

  @Test
  void passesOnTheKeysOfCruiseControlsReporter() {
    assertHas(
        "cruise.control.metrics.reporter.bootstrap.servers=kafka:9092",
        container.broker("KAFKA_CRUISE_CONTROL_METRICS_REPORTER_BOOTSTRAP_SERVERS=kafka:9092"));
  }

  @Test
  void aLoneBrokerAcceptsALossByDefault() {
    assertHas("castellan.accept.loss=alone", container.broker("KAFKA_BROKER_ID=1"));
    assertHas("castellan.accept.loss=never", container.broker("KAFKA_CASTELLAN_ACCEPT_LOSS=never"));
  }

  @Test
  void derivesNodeIdFromKubernetesPodName() {
    assertHas("broker.id=2", container.broker("KAFKA_BROKER_ID=my-kafka-2"));
    assertHas(
        "node.id=11\noffsets.topic.replication.factor=3\ntransaction.state.log.min.isr=2",
        container.broker(
            """
            KAFKA_NODE_ID=kafka-1
            KAFKA_PROCESS_ROLES=broker,controller
            KAFKA_CONTROLLER_QUORUM_VOTERS=10@kafka-0.svc:9093,11@kafka-1.svc:9093,12@kafka-10.svc:9093
            """));
  }
}
