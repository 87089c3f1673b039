package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_4_4;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.KafkaRequests;
import io.castellan.testing.RealTimers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs a quorum of Castellan and Apache Kafka whose nodes authenticate each other. They use the
 * listener SECURE; the plaintext one is only for the test's view of the quorum.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@RealProcesses("SIGSTOP")
class KraftQuorumSecurityTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @ParameterizedTest
  @ValueSource(strings = {"SSL", "SASL_SSL"})
  void eachImplementationIsElectedAndServesTheOther(String protocol, @TempDir Path directory)
      throws Exception {
    CompatibilityMatrix.sample(protocol.equals("SASL_SSL"));
    try (KafkaCluster cluster =
        KafkaCluster.kraft(directory, Voters.STATIC, config(protocol, directory))
            .add(Roles.COMBINED, 1, 2)
            .add(Roles.CONTROLLER, 3)) {
      String voters =
          cluster.controllers().stream()
              .map(id -> id + "@127.0.0.1:" + cluster.addListener(id, "SECURE"))
              .collect(Collectors.joining(","));
      cluster
          .controllers()
          .forEach(id -> cluster.configure(id, "controller.quorum.voters=" + voters));
      cluster.format(CASTELLAN);
      cluster.start(APACHE_4_4, 3);
      cluster.start(CASTELLAN, 1);
      cluster.start(APACHE_4_4, 2);

      int topics = 0;
      for (int leader : List.of(1, 2, 1)) {
        cluster.quorum().makeLeader(leader);
        for (int broker : cluster.brokers()) {
          createTopic(cluster.port(broker), "topic-" + ++topics);
        }
        int count = topics;
        cluster
            .everyBroker()
            .awaitMetadata(count + " topics", metadata -> metadata.topics().size() == count);
      }
      cluster.stopAll();
    }
  }

  private static List<String> config(String protocol, Path directory) {
    SelfSignedKeyStore node = SelfSignedKeyStore.generate(directory, "node");
    Path trust = SelfSignedKeyStore.writeTrustStore(directory.resolve("trust.p12"), node);
    List<String> config = new ArrayList<>(KafkaCluster.LIGHTWEIGHT_CONFIG);
    config.addAll(
        List.of(
            "controller.listener.names=SECURE,CONTROLLER",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:"
                + protocol,
            "listener.name.secure.ssl.keystore.location=" + node.keys(),
            "listener.name.secure.ssl.keystore.password=" + SelfSignedKeyStore.PASSWORD,
            "listener.name.secure.ssl.truststore.location=" + trust,
            "listener.name.secure.ssl.truststore.password=" + SelfSignedKeyStore.PASSWORD));
    config.addAll(
        protocol.equals("SSL")
            ? List.of("listener.name.secure.ssl.client.auth=required")
            : List.of(
                "sasl.mechanism.controller.protocol=PLAIN",
                "listener.name.secure.sasl.enabled.mechanisms=PLAIN",
                "listener.name.secure.plain.sasl.jaas.config="
                    + PlainLoginModule.class.getName()
                    + " required username=\"node\" password=\"secret\" user_node=\"secret\";"));
    return config;
  }

  /** Sends the request to one broker, which must forward it. A client would choose its own. */
  private static void createTopic(int port, String name) throws IOException {
    CreateTopicsRequestData request =
        new CreateTopicsRequestData().setTimeoutMs((int) TIMEOUT.toMillis());
    request
        .topics()
        .add(
            new CreatableTopic().setName(name).setNumPartitions(1).setReplicationFactor((short) 1));
    CreateTopicsResponseData response =
        KafkaRequests.send(port, request, 7, CreateTopicsResponseData.class, TIMEOUT);
    assertEquals(
        Errors.NONE, Errors.forCode(response.topics().find(name).errorCode()), response::toString);
  }
}
