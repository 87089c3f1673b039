package io.castellan.server.ops.records;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.testing.Seeds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Random histories of one partition, against a model of a leader's checks of sequence numbers. */
class PartitionOutboxTest {
  private static final int LINES = 150;

  @Test
  void logGetsEachLineOnceAndInOrderAndTheCountIsAlwaysTrue() {
    for (int seed = 0; seed < Seeds.count(400); seed++) {
      new History(seed).run();
    }
  }

  private static final class History {
    private final PartitionOutbox outbox = new PartitionOutbox(new PartitionId("t", 0));
    private final Deque<PartitionOutbox.Batch> connection = new ArrayDeque<>();

    /** The requests of cut connections, which the leader may still handle. */
    private final Deque<PartitionOutbox.Batch> stale = new ArrayDeque<>();

    private final List<PartitionOutbox.Batch> log = new ArrayList<>();
    private final String name;
    private final Random random;
    private final int maxRecords;
    private final long invalidLine;
    private long written;

    History(int seed) {
      name = "seed " + seed;
      random = new Random(seed);
      maxRecords = 1 + random.nextInt(10);
      invalidLine = 1L + random.nextInt(3 * LINES);
    }

    void run() {
      long added = 0;
      for (int step = 0; added < LINES || !outbox.isEmpty(); step++) {
        assertTrue(step < 100_000, name);
        int action = random.nextInt(10);
        if (action < 3 && added < LINES) {
          outbox.add(new OutgoingRecord(++added, null, 0, null, null, List.of()), 0);
        } else if (action < 7) {
          Optional.ofNullable(outbox.next(1, 0)).ifPresent(connection::add);
        } else if (action == 7 && !stale.isEmpty()) {
          append(stale.remove());
        } else if (!connection.isEmpty() && !respond(connection.remove())) {
          assertEquals(invalidLine, outbox.oldestLine(), name);
          break;
        }
        long unacknowledged = written - outbox.acknowledgedRecords();
        assertTrue(unacknowledged >= 0 && unacknowledged <= outbox.recordsInDoubt(), name);
      }
      assertEquals(Math.min(LINES, invalidLine - 1), written, name);
      assertEquals(written, outbox.acknowledgedRecords(), name);
    }

    /** Returns false if the producer gives up. */
    private boolean respond(PartitionOutbox.Batch batch) {
      ErrorCode code =
          switch (random.nextInt(16)) {
            case 0 -> ErrorCode.NOT_ENOUGH_REPLICAS;
            case 1 -> {
              append(batch);
              yield ErrorCode.NOT_LEADER_OR_FOLLOWER;
            }
            case 2 -> {
              stale.add(batch);
              yield ErrorCode.NETWORK_EXCEPTION;
            }
            default -> append(batch);
          };
      ClusterException error =
          outbox.onResult(batch, code == ErrorCode.NONE ? null : new ClusterException(code, ""));
      return error == null || PartitionOutbox.isTransient(error);
    }

    private ErrorCode append(PartitionOutbox.Batch batch) {
      if (batch.records.size() > maxRecords) {
        return ErrorCode.MESSAGE_TOO_LARGE;
      } else if (batch.records.stream().anyMatch(record -> record.line() == invalidLine)) {
        return ErrorCode.INVALID_RECORD;
      } else if (log.subList(Math.max(0, log.size() - 5), log.size()).contains(batch)) {
        return ErrorCode.NONE;
      } else if (!log.isEmpty() && batch.sequence != written) {
        return ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
      }
      log.add(batch);
      batch.records.forEach(record -> assertEquals(++written, record.line(), name));
      return ErrorCode.NONE;
    }
  }
}
