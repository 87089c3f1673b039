package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Writes numbers to the topic and the quorum queue "load", until it is stopped or the test ends.
 * The producer is idempotent and uses acks=all, and the publisher waits for confirms.
 *
 * <p>The invariant is that writes go on, and that all acknowledged ones can be read: Kafka's
 * exactly once and in order, and AMQP's at least once, because the publisher repeats an unconfirmed
 * one.
 */
final class ChartLoad {
  /** How many records and messages had been acknowledged at some time, without a gap. */
  record Acknowledged(int records, int messages) {}

  static final String TOPIC = LoadWriters.NAME;

  private final KubeNamespace namespace;
  private final ChartClient client;
  private final boolean amqp;
  private boolean stopped;

  ChartLoad(KubeNamespace namespace, ChartClient client) {
    this.namespace = namespace;
    this.client = client;
    amqp = client.settings().containsKey(ClientPodMain.AMQP_HOST);
    client.call("start", "");
    awaitProgress();
    longestPause();
  }

  Acknowledged acknowledged() {
    return counts("acknowledged");
  }

  /**
   * Waits until each partition and the queue have acknowledged a write that is sent from now on.
   */
  void awaitProgress() {
    Acknowledged sent = counts("sent");
    Await.strictly(
        "writes beyond " + sent,
        KubeNamespace.TIMEOUT,
        () -> {
          TimeUnit.MILLISECONDS.sleep(500);
          Acknowledged now = acknowledged();
          return now.records() > sent.records() + LoadWriters.PARTITIONS
              && (!amqp || now.messages() > sent.messages());
        });
  }

  /**
   * Returns the longest wait for an acknowledgement since the last call, unfinished ones included.
   */
  Duration longestPause() {
    int[] ms = ask("pauses");
    namespace.log("longest pauses: Kafka %d ms, AMQP %d ms".formatted(ms[0], ms[1]));
    return Duration.ofMillis(Math.max(ms[0], ms[1]));
  }

  /** Asserts that writes go on, and that the {@link #longestPause} is less than 30 s. */
  void assertNoOutage() {
    awaitProgress();
    Duration pause = longestPause();
    assertTrue(pause.compareTo(Await.scaledTimeout(30)) < 0, "A write waited for " + pause);
  }

  /** Stops writing, and waits for the outstanding acknowledgements. */
  Acknowledged stop() {
    client.call("stop", "");
    stopped = true;
    return acknowledged();
  }

  /** Asserts the invariant. It removes no message, so it can be repeated. */
  void verify() {
    if (!stopped) {
      awaitProgress();
    }
    Acknowledged acknowledged = acknowledged();
    verifyRecords(client, acknowledged);
    if (amqp) {
      verifyMessages(client, acknowledged);
    }
    namespace.log("read back " + acknowledged);
  }

  /** Reads the topic back from any release, such as a restored one. */
  void verifyRecords(ChartClient reader, Acknowledged acknowledged) {
    assertOnceInOrder(reader.consume(TOPIC), acknowledged.records());
  }

  void verifyMessages(ChartClient reader, Acknowledged acknowledged) {
    assertEquals(
        "{}", reader.call("missing", Integer.toString(acknowledged.messages())), "Lost messages");
  }

  static void assertOnceInOrder(List<String> values, int acknowledged) {
    int[] next = IntStream.range(0, LoadWriters.PARTITIONS).toArray();
    for (String value : values) {
      int number = Integer.parseInt(value);
      int partition = number % next.length;
      assertEquals(next[partition], number, "The next record of partition " + partition);
      next[partition] += next.length;
    }
    for (int missing : next) {
      assertTrue(missing >= acknowledged, "Lost record " + missing + " of " + acknowledged);
    }
  }

  private Acknowledged counts(String operation) {
    int[] both = ask(operation);
    return new Acknowledged(both[0], both[1]);
  }

  /** Returns a figure of Kafka's writer, and that of AMQP's. */
  private int[] ask(String operation) {
    return client.call(operation, "").lines().mapToInt(Integer::parseInt).toArray();
  }
}
