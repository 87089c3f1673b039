package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.client.AllPartitionsProducer;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that {@code castellan lag} also works against Apache Kafka brokers. */
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
class LagToolOnApacheKafkaTest {
  static List<ApacheRelease> releases() {
    return CompatibilityMatrix.isFull()
        ? List.of(ApacheRelease.KAFKA_2_7_2, ApacheRelease.KAFKA_3_4_1, ApacheRelease.KAFKA_3_9_2)
        : List.of(ApacheRelease.KAFKA_2_7_2);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void reportsConsumerGroupLag(ApacheRelease release, @TempDir Path directory) throws Exception {
    try (SingleBroker apache = SingleBroker.apache(release, directory, List.of());
        Admin admin = Admin.create(Map.of("bootstrap.servers", apache.bootstrap()))) {
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
      AllPartitionsProducer.main(new String[] {apache.bootstrap(), "t", "10"});
      admin
          .alterConsumerGroupOffsets(
              "slow", Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(2)))
          .all()
          .get();
      CliToolResult lag = CastellanLauncher.tool("lag", "--bootstrap-server", apache.bootstrap());
      assertEquals(0, lag.exitCode(), lag::toString);
      assertEquals(
          List.of("GROUP TOPIC LAG", "slow t 8"),
          lag.lines().stream().map(line -> line.strip().replaceAll("\\s+", " ")).toList(),
          lag::toString);
      apache.kafka().kill();
    }
  }
}
