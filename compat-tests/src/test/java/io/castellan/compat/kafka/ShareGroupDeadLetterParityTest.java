package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.client.ShareGroupDeadLetterPrinter;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.testing.FullMatrix;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that share groups write undeliverable records to a dead-letter topic as Apache Kafka 4.4.0
 * does (KIP-1191).
 */
@ExtendWith(ProcessLeakCheck.class)
class ShareGroupDeadLetterParityTest {
  private static final List<String> BROKER_CONFIG =
      List.of(
          "share.coordinator.state.topic.replication.factor=1",
          "share.coordinator.state.topic.min.isr=1",
          "share.coordinator.state.topic.num.partitions=3");

  /**
   * The test client's expected output. Its first lines show the results of configuring valid and
   * invalid dead-letter topic names.
   */
  private static final String EXPECTED_TRANSCRIPT =
      """
      '__dlq': org.apache.kafka.common.errors.InvalidConfigurationException: \
      errors.deadletterqueue.topic.name: DLQ topic name must not start with '__'
      'elsewhere': set
      'dlq.none': set
      '': set
      copies was given 4
      names was given 4
      closed was given 4
      dlq.made: 0 key rejected now FROM.offset=1 FROM.group=copies \
      FROM.delivery.count=1 FROM.message=Offset rejected by client.
      dlq.made: 0 key returned now FROM.offset=2 FROM.group=copies \
      FROM.delivery.count=2 FROM.message=Offset delivery count exceeded the threshold.
      dlq.made: 0 null null now FROM.offset=1 FROM.group=names \
      FROM.delivery.count=1 FROM.message=Offset rejected by client.
      dlq.made: 0 null null now FROM.offset=2 FROM.group=names \
      FROM.delivery.count=2 FROM.message=Offset delivery count exceeded the threshold.
      """;

  private static final String AUTO_CREATED_TRANSCRIPT =
      """
      makes was given 4
      dlq.auto 1 {errors.deadletterqueue.group.enable=true, message.timestamp.type=CreateTime}
      dlq.auto: 0 null null now FROM.offset=1 FROM.group=makes \
      FROM.delivery.count=1 FROM.message=Offset rejected by client.
      dlq.auto: 0 null null now FROM.offset=2 FROM.group=makes \
      FROM.delivery.count=2 FROM.message=Offset delivery count exceeded the threshold.
      """;

  @Test
  void undeliverableRecordsGoToDeadLetterTopic(@TempDir Path directory) throws Exception {
    try (SingleBroker castellan = SingleBroker.castellan(directory, BROKER_CONFIG)) {
      assertEquals(
          EXPECTED_TRANSCRIPT + AUTO_CREATED_TRANSCRIPT,
          abbreviate(ShareGroupDeadLetterPrinter.transcript(castellan.bootstrap(), true)),
          castellan.kafka()::output);
    }
  }

  @Test
  @FullMatrix
  void apacheKafkaWritesExpectedDeadLetterRecords(@TempDir Path directory) throws Exception {
    try (SingleBroker apache =
        SingleBroker.kraft(
            ApacheRelease.KAFKA_4_4_0, directory, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
      assertEquals(
          EXPECTED_TRANSCRIPT,
          abbreviate(ShareGroupDeadLetterPrinter.transcript(apache.bootstrap(), false)));
    }
  }

  private static String abbreviate(String transcript) {
    return transcript
        .replace("__dlq.errors.topic=t __dlq.errors.partition=3 ", "")
        .replace("__dlq.errors", "FROM");
  }
}
