package io.castellan.server.kafka.share.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.share.partition.DeadLetterOffsetRange;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class DeadLetterTopicProducerTest {
  /**
   * The config lookup can throw, for example if an invalid value was written directly to ZooKeeper.
   */
  @Test
  void deadLetterWriteCompletesEvenIfGroupConfigIsInvalid() {
    DeadLetterTopicProducer producer =
        new DeadLetterTopicProducer(
            group -> {
              throw new NumberFormatException("7d");
            },
            null,
            null,
            null,
            Runnable::run);
    AtomicInteger completions = new AtomicInteger();
    producer.write(
        new SharePartitionKey("g", new Uuid(0, 1), 0),
        null,
        new DeadLetterOffsetRange(0, 9, (short) 5, false),
        completions::incrementAndGet);
    assertEquals(1, completions.get());
  }
}
