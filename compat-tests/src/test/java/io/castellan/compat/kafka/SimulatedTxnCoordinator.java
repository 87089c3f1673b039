package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import io.castellan.server.kafka.txn.core.EndTxnParams;
import io.castellan.server.kafka.txn.core.InitProducerIdParams;
import io.castellan.server.kafka.txn.core.ProducerIdAndEpochResult;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
import io.castellan.server.kafka.txn.core.TxnCoordinatorOptions;
import io.castellan.server.kafka.txn.core.TxnMarkerOutcome;
import io.castellan.server.kafka.txn.core.TxnMarkers;
import io.castellan.server.kafka.txn.core.TxnProducer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Castellan's transaction coordinator with a simulated clock, log and partitions. It returns a line
 * of events for each command of a {@link TxnHistory}.
 */
final class SimulatedTxnCoordinator implements UnaryOperator<String> {
  private static final String ID = "x";
  private static final byte[] KEY = {0, 0, 0, 1, 'x'};

  private final List<String> events = new ArrayList<>();
  private long nowMs;
  private long nextProducerId;
  private int version;
  private int idExpirationMs;
  private int coordinatorEpoch;
  private byte @Nullable [] stored;
  private ErrorCode appendError = ErrorCode.NONE;
  private @Nullable TxnMarkers unwritten;
  private TransactionCoordinatorShard shard = newShard();

  @Override
  public String apply(String command) {
    events.clear();
    String[] words = command.split(" ", -1);
    switch (words[0]) {
      case "reset" -> {
        nowMs = Long.parseLong(words[1]);
        nextProducerId = Long.parseLong(words[2]);
        idExpirationMs = Integer.parseInt(words[3]);
        stored = words.length > 4 ? HexFormat.of().parseHex(words[4]) : null;
        restart();
      }
      case "version" -> version = Integer.parseInt(words[1]);
      case "appends" -> appendError = ErrorCode.valueOf(words[1]);
      case "restart" -> restart();
      case "markers" -> writeMarkers();
      case "wait" -> {
        nowMs += Long.parseLong(words[1]);
        run(out -> shard.onTime(nowMs, out));
      }
      default -> run(out -> request(words, -1, out));
    }
    return String.join(";", events);
  }

  private void request(String[] words, long spareId, CoordinatorResult out) {
    var producer = new TxnProducer(ID, Long.parseLong(words[1]), Short.parseShort(words[2]));
    boolean v2 = words[3].equals("V2");
    Consumer<ProducerIdAndEpochResult> onResult =
        result -> {
          if (result.needsProducerId()) {
            run(next -> request(words, nextProducerId++, next));
          } else {
            answer(result.error() + " " + result.producerId() + " " + result.epoch());
          }
        };
    switch (words[0]) {
      case "init" ->
          shard.initProducerId(
              new InitProducerIdParams(
                  ID, Integer.parseInt(words[4]), producer.producerId(), producer.epoch(), spareId),
              onResult,
              nowMs,
              out);
      case "add" ->
          shard.addPartitions(producer, List.of(partition(words[4])), v2, this::answer, nowMs, out);
      case "verify" -> answer(shard.verify(producer, partition(words[4])));
      default ->
          shard.endTransaction(
              new EndTxnParams(producer, words[0].equals("commit"), v2, spareId),
              onResult,
              nowMs,
              out);
    }
  }

  private static TopicPartition partition(String index) {
    return new TopicPartition("t", Integer.parseInt(index));
  }

  private void answer(Object answer) {
    events.add("answer " + answer);
  }

  private void run(Consumer<CoordinatorResult> event) {
    CoordinatorResult out = new CoordinatorResult();
    event.accept(out);
    out.responses().forEach(Runnable::run);
    for (CoordinatorResult.Append append : out.appends()) {
      if (appendError != ErrorCode.NOT_ENOUGH_REPLICAS) {
        stored = append.records().get(0).value();
        events.add("record " + (stored == null ? "" : HexFormat.of().formatHex(stored)));
      }
      run(next -> append.whenCommitted().onCommitted(appendError, nowMs, next));
    }
  }

  private void onMarkers(TxnMarkers markers) {
    unwritten = markers;
    events.add(
        "marker %s %d %d %s %s"
            .formatted(
                markers.committed() ? "COMMIT" : "ABORT",
                markers.producerId(),
                markers.epoch(),
                markers.bumpsEpoch() ? "V2" : "V1",
                markers.partitions().stream().map(TopicPartition::partition).sorted().toList()));
  }

  private void writeMarkers() {
    TxnMarkers markers = unwritten;
    unwritten = null;
    if (markers != null) {
      Map<TopicPartition, TxnMarkerOutcome> outcomes = new HashMap<>();
      markers.partitions().forEach(partition -> outcomes.put(partition, TxnMarkerOutcome.DONE));
      run(out -> shard.onMarkers(markers, outcomes, nowMs, out));
    }
  }

  private void restart() {
    unwritten = null;
    shard = newShard();
    if (stored != null) {
      shard.replay(ByteBuffer.wrap(KEY), ByteBuffer.wrap(stored), nowMs);
    }
    run(out -> shard.onLoaded(++coordinatorEpoch, OpenTxnKeys.NONE, nowMs, out));
  }

  private TransactionCoordinatorShard newShard() {
    return new TransactionCoordinatorShard(
        new TxnCoordinatorOptions(1, idExpirationMs, 1),
        this::onMarkers,
        id -> run(out -> shard.onProducerId(id, nextProducerId++, nowMs, out)),
        () -> version);
  }
}
