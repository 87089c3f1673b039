package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.CASTELLAN;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.ProcessLeakCheck;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests brokers whose connections to each other a firewall has forgotten. */
@ExtendWith(ProcessLeakCheck.class)
class ForgottenConnectionsTest {
  /** Below the defaults of all the brokers' timeouts, so that a commit fails if one applies. */
  private static final int PATIENCE_MS = 20_000;

  @Test
  void verificationMarkersAndFetchesWaitOnlyForTheRequestTimeout(@TempDir Path directory) {
    List<String> config =
        List.of(
            "request.timeout.ms=2000",
            "transaction.state.log.num.partitions=1",
            "transaction.state.log.min.isr=1");
    try (KafkaCluster cluster =
            KafkaCluster.withZooKeeper(directory, config).add(KafkaCluster.Roles.BROKER, 0, 1);
        BrokerProxies proxies = new BrokerProxies(cluster)) {
      cluster.start(CASTELLAN, 0, 1);
      cluster.topics().create("__transaction_state", List.of(List.of(0)));
      cluster.topics().create("t", List.of(List.of(1, 0)));
      Map<String, Object> settings =
          Map.of(
              "bootstrap.servers",
              cluster.bootstrap(),
              "transactional.id",
              "x",
              "max.block.ms",
              PATIENCE_MS);
      try (var producer =
          new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        producer.initTransactions();
        commitRecord(producer);
        cluster.brokers().forEach(id -> proxies.interBroker(id).forgetConnections());
        commitRecord(producer);
        commitRecord(producer); // It waits for the markers of the one before.
      }
    }
  }

  private static void commitRecord(KafkaProducer<String, String> producer) {
    producer.beginTransaction();
    var _ = producer.send(new ProducerRecord<>("t", "value"));
    producer.commitTransaction();
  }
}
