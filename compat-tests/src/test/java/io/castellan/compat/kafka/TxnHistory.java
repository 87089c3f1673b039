package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.message.TransactionLogRecord;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.txn.core.KafkaTransactionState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A random history of one transactional id: requests of its current producer and of earlier ones,
 * timeouts, expiry, failed appends, restarts, and an upgrade of {@code transaction.version}.
 *
 * <p>A coordinator gets each step as a line of text. It returns its answers, the records that it
 * appends and the markers that it sends, separated by semicolons.
 */
final class TxnHistory {
  private static final int STEPS = 150;
  private static final long START_MS = 1_000_000;
  private static final int ID_EXPIRATION_MS = 60_000;
  private static final int LAST_EPOCH = Short.MAX_VALUE - 1;
  private static final Codecs CODECS = Codecs.interpreted();
  private static final List<KafkaTransactionState> STATES_BY_CODE =
      List.of(KafkaTransactionState.values());

  /** Follows each step. Castellan holds a request this long before it asks for a retry. */
  private static final String PAUSE = "wait 100";

  private record Producer(long id, int epoch) {}

  private static final Producer NEW = new Producer(-1, -1);

  private final UnaryOperator<String> coordinator;
  private final Random random;
  private final List<String> transcript = new ArrayList<>();

  /** Every id and epoch that was given out, the newest first. */
  private final List<Producer> producers = new ArrayList<>(List.of(new Producer(1, 0)));

  private TransactionLogRecord.@Nullable Value stored;
  private int version;

  private TxnHistory(long seed, UnaryOperator<String> coordinator) {
    this.coordinator = coordinator;
    this.random = new Random(new Random(seed).nextLong());
  }

  /** Returns a line for each step, with what the coordinator did. */
  static List<String> play(long seed, UnaryOperator<String> coordinator) {
    TxnHistory history = new TxnHistory(seed, coordinator);
    history.start();
    for (int step = 0; step < STEPS; step++) {
      history.step();
    }
    return history.transcript;
  }

  private void start() {
    version = Math.min(2, random.nextInt(4));
    send("version " + version);
    String log = "";
    if (random.nextBoolean()) {
      short epoch = (short) (LAST_EPOCH - random.nextInt(6));
      stored =
          new TransactionLogRecord.Value(
              1, -1, -1, epoch, (short) -1, 3_000, (byte) 0, null, START_MS, -1, (short) 0);
      ByteBuf value = Unpooled.buffer().writeShort(0);
      CODECS.of(TransactionLogRecord.Value.class, 0).write(stored, value);
      log = " " + ByteBufUtil.hexDump(value);
      producers.add(0, new Producer(1, epoch));
    }
    send("reset " + START_MS + " 100 " + ID_EXPIRATION_MS + log);
  }

  private void step() {
    int roll = random.nextInt(100);
    if (roll < 20) {
      send("markers");
    } else if (roll < 27) {
      send("wait " + (random.nextInt(10) == 0 ? ID_EXPIRATION_MS : random.nextInt(6_000)));
    } else if (roll < 31) {
      send("restart");
    } else if (roll < 32) {
      version = Math.min(2, version + 1);
      send("version " + version);
    } else if (roll < 37) {
      request("init", NEW, " " + (1 + random.nextInt(4)) * 1_000);
    } else if (roll < 45) {
      request("init", anyProducer(), " 3000");
    } else if (roll < 72) {
      request(roll < 67 ? "add" : "verify", anyProducer(), " " + random.nextInt(3));
    } else {
      request(random.nextBoolean() ? "commit" : "abort", anyProducer(), "");
    }
  }

  private Producer anyProducer() {
    Producer newest = producers.get(0);
    return switch (random.nextInt(10)) {
      case 0, 1 -> producers.get(Math.min(1, producers.size() - 1));
      case 2 -> producers.get(random.nextInt(Math.min(4, producers.size())));
      case 3 -> new Producer(newest.id, Math.min(LAST_EPOCH, newest.epoch + 1));
      default -> newest;
    };
  }

  private void request(String api, Producer producer, String argument) {
    boolean v2 = version == 2 && random.nextInt(5) > 0;
    if (differsOnPurpose(api, producer, v2)) {
      return;
    }
    String command =
        "%s %d %d %s%s".formatted(api, producer.id, producer.epoch, v2 ? "V2" : "V1", argument);
    if (random.nextInt(15) > 0 || !canFail(api)) {
      send(command);
    } else if (random.nextBoolean()) {
      send("appends NOT_ENOUGH_REPLICAS", command, "appends NONE");
    } else {
      // The record reaches the log, and the next coordinator reads it.
      send("appends REQUEST_TIMED_OUT", command, "appends NONE", PAUSE, "restart");
    }
  }

  /**
   * Apache Kafka keeps two changes in memory although their append has failed: the producer id of a
   * new transactional id, which no client has seen, and the fence of V1, which the manual lists.
   */
  private boolean canFail(String api) {
    return stored != null
        && !(api.equals("init") && version < 2 && stateOf(stored) == KafkaTransactionState.ONGOING);
  }

  private static KafkaTransactionState stateOf(TransactionLogRecord.Value record) {
    return STATES_BY_CODE.get(record.transactionStatus());
  }

  /** Returns whether the manual lists this as a difference. Unit tests have those cases. */
  private boolean differsOnPurpose(String api, Producer producer, boolean v2) {
    if (stored == null) {
      return false;
    }
    KafkaTransactionState state = stateOf(stored);
    boolean isStale = !producer.equals(NEW) && producer.epoch != stored.producerEpoch();
    return switch (api) {
      case "init" ->
          isStale
              && (state == KafkaTransactionState.ONGOING || stored.producerEpoch() >= LAST_EPOCH);
      case "commit", "abort" ->
          v2
              && producer.epoch + 1 == stored.producerEpoch()
              && stored.clientTransactionVersion() < 2
              && (state == KafkaTransactionState.COMPLETE_ABORT
                  || state == KafkaTransactionState.COMPLETE_COMMIT);
      default -> false;
    };
  }

  private void send(String... commands) {
    List<String> events = new ArrayList<>();
    for (String command : commands) {
      collect(command, events);
    }
    if (!transcript.isEmpty()) { // The coordinator of the previous history runs until the reset.
      collect(PAUSE, events);
    }
    events.sort(Comparator.comparingInt(event -> event.charAt(0)));
    transcript.add(String.join(", ", commands) + " -> " + String.join("; ", events));
  }

  private void collect(String command, List<String> events) {
    for (String event : coordinator.apply(command).split(";", -1)) {
      String[] words = event.split(" ", -1);
      if (words[0].equals("answer") && command.endsWith(" V1")) {
        events.add("answer " + words[1]); // Before V2, the response to EndTxn has no id or epoch.
        continue;
      }
      if (words[0].equals("record")) {
        events.add(onRecord(words[1]));
      } else if (!event.isEmpty()) {
        events.add(event);
      }
      if (event.startsWith("answer NONE ")) {
        Producer given = new Producer(Long.parseLong(words[2]), Integer.parseInt(words[3]));
        producers.remove(given);
        producers.add(0, given);
      }
    }
  }

  private String onRecord(String hex) {
    if (hex.isEmpty()) {
      stored = null;
      return "record deleted";
    }
    ByteBuf value = Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
    short format = value.readShort();
    stored = CODECS.of(TransactionLogRecord.Value.class, format).read(value);
    KafkaTransactionState state = stateOf(stored);
    List<TransactionLogRecord.Value.Partitions> topics = stored.transactionPartitions();
    return "record v%d %s %d %d previous=%d next=%d/%d client=%d timeout=%d start=%d updated=%d %s"
        .formatted(
            format,
            state,
            stored.producerId(),
            stored.producerEpoch(),
            stored.previousProducerId(),
            stored.nextProducerId(),
            stored.nextProducerEpoch(),
            stored.clientTransactionVersion(),
            stored.transactionTimeoutMs(),
            stored.transactionStartTimestampMs(),
            stored.transactionLastUpdateTimestampMs(),
            topics == null
                ? null
                : topics.stream()
                    .flatMap(topic -> topic.partitionIds().stream())
                    .sorted()
                    .toList());
  }
}
