package io.castellan.server.kafka.sharehost;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.DeadLetterSettings;
import io.castellan.server.kafka.share.GivenUp;
import io.castellan.server.kafka.share.ShareKey;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class DeadLetterTopicsTest {
  /** An invalid config can be written to ZooKeeper by hand, for example. */
  @Test
  @SuppressWarnings("NullAway") // The code fails before it uses the null arguments.
  void completesWriteWhenConfigLookupThrows() {
    DeadLetterTopics topics =
        new DeadLetterTopics(
            group -> {
              throw new NumberFormatException("7d");
            },
            () -> new DeadLetterSettings("dlq.", false),
            null,
            null,
            null,
            null,
            null,
            Runnable::run);
    AtomicInteger ended = new AtomicInteger();
    topics.keep(
        new ShareKey("g", new Uuid(0, 1), 0),
        null,
        new GivenUp(0, 9, (short) 5, false),
        ended::incrementAndGet);
    assertEquals(1, ended.get());
  }
}
