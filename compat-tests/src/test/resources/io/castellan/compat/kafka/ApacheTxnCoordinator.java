import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import kafka.coordinator.transaction.TransactionCoordinator;
import kafka.coordinator.transaction.TransactionMarkerChannelManager;
import kafka.coordinator.transaction.TransactionStateManager;
import kafka.server.ReplicaManager;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.common.utils.internals.ProducerIdAndEpoch;
import org.apache.kafka.coordinator.transaction.ProducerIdManager;
import org.apache.kafka.coordinator.transaction.TransactionConfig;
import org.apache.kafka.coordinator.transaction.TransactionLog;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.common.FinalizedFeatures;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.common.RequestLocal;
import org.apache.kafka.server.common.TransactionVersion;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.LogConfig;
import scala.Function1;
import scala.Option;
import scala.runtime.BoxedUnit;
import sun.misc.Unsafe;

/**
 * Apache Kafka's transaction coordinator with a simulated clock, log and partitions. It reads the
 * commands of {@code TxnHistory} from standard input, and prints a line of events for each.
 *
 * <p>It needs the broker's jars, so Java's source launcher compiles it, and not the build.
 */
@SuppressWarnings({"rawtypes", "unchecked"})
public class ApacheTxnCoordinator {
  static final String ID = "x";
  static final RequestLocal LOCAL = RequestLocal.noCaching();
  static final Metrics METRICS = new Metrics();
  static final List<String> events = new ArrayList<>();

  static long nowMs;
  static long nextProducerId;
  static short version;
  static int idExpirationMs;
  static int coordinatorEpoch;
  static byte[] stored;
  static Errors appendError = Errors.NONE;
  static Runnable completion;
  static TransactionStateManager states;
  static TransactionCoordinator coordinator;

  public static void main(String[] unused) throws Exception {
    var in = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = in.readLine()) != null; events.clear()) {
      try {
        run(line.split(" "));
      } catch (RuntimeException e) {
        events.add("exception " + e);
      }
      System.out.println(String.join(";", events));
    }
    System.exit(0);
  }

  static void run(String[] words) throws Exception {
    switch (words[0]) {
      case "reset" -> {
        nowMs = Long.parseLong(words[1]);
        nextProducerId = Long.parseLong(words[2]);
        idExpirationMs = Integer.parseInt(words[3]);
        stored = words.length > 4 ? HexFormat.of().parseHex(words[4]) : null;
        restart();
      }
      case "version" -> version = Short.parseShort(words[1]);
      case "appends" -> appendError = Errors.valueOf(words[1]);
      case "restart" -> restart();
      case "markers" -> complete();
      case "wait" -> {
        nowMs += Long.parseLong(words[1]);
        coordinator.abortTimedOutTransactions(timedOut -> (error, id, epoch) -> BoxedUnit.UNIT);
        states.removeExpiredTransactionalIds();
      }
      default -> request(words, Long.parseLong(words[1]), Short.parseShort(words[2]));
    }
  }

  static void request(String[] words, long id, short epoch) {
    // The broker's handlers give the coordinator level 0 for every request before V2.
    var protocol = words[3].equals("V2") ? TransactionVersion.TV_2 : TransactionVersion.TV_0;
    switch (words[0]) {
      case "init" ->
          coordinator.handleInitProducerId(
              ID,
              Integer.parseInt(words[4]),
              false,
              false,
              Option.apply(id < 0 ? null : new ProducerIdAndEpoch(id, epoch)),
              result ->
                  answer(result.error() + " " + result.producerId() + " " + result.producerEpoch()),
              LOCAL);
      case "add" ->
          coordinator.handleAddPartitionsToTransaction(
              ID, id, epoch, partition(words[4]), error -> answer(error), protocol, LOCAL);
      case "verify" ->
          coordinator.handleVerifyPartitionsInTransaction(
              ID,
              id,
              epoch,
              partition(words[4]),
              result ->
                  answer(
                      Errors.forCode(
                          result
                              .topicResults()
                              .iterator()
                              .next()
                              .resultsByPartition()
                              .iterator()
                              .next()
                              .partitionErrorCode())));
      default ->
          coordinator.handleEndTransaction(
              ID,
              id,
              epoch,
              TransactionResult.forId(words[0].equals("commit")),
              protocol,
              (error, nextId, nextEpoch) -> answer(error + " " + nextId + " " + nextEpoch),
              LOCAL);
    }
  }

  static Set<TopicPartition> partition(String index) {
    return Set.of(new TopicPartition("t", Integer.parseInt(index)));
  }

  static BoxedUnit answer(Object answer) {
    events.add("answer " + answer);
    return BoxedUnit.UNIT;
  }

  static void complete() {
    Runnable pending = completion;
    completion = null;
    if (pending != null) {
      pending.run();
    }
  }

  static void restart() throws Exception {
    completion = null;
    Time time = proxy(Time.class, (self, method, arguments) -> nowMs);
    MetadataCache features =
        proxy(
            MetadataCache.class,
            (self, method, arguments) ->
                FinalizedFeatures.of(
                    MetadataVersion.latestProduction(),
                    Map.of(TransactionVersion.FEATURE_NAME, version),
                    0));
    ProducerIdManager ids = () -> nextProducerId++;
    var config =
        new TransactionConfig(
            idExpirationMs, 900_000, 1, (short) 1, 1 << 20, 1 << 20, 1, 1, 1, false, 30_000);
    Markers markers = withoutConstructor(Markers.class);
    states =
        new TransactionStateManager(
            0, null, withoutConstructor(Log.class), features, config, time, METRICS);
    states.startup(() -> 1, false);
    coordinator =
        new TransactionCoordinator(
            config, null, () -> ids, states, markers, time, new LogContext());

    var loaded = new ConcurrentHashMap<String, TransactionMetadata>();
    if (stored != null) {
      var record =
          TransactionLog.read(
              ByteBuffer.wrap(TransactionLog.keyToBytes(ID)), ByteBuffer.wrap(stored));
      loaded.put(ID, ((TransactionLog.TxnRecord) record).metadata());
    }
    states.addLoadedTransactionsToCache(0, ++coordinatorEpoch, loaded);
    for (TransactionMetadata each : loaded.values()) {
      boolean commits = each.state() == TransactionState.PREPARE_COMMIT;
      if (commits || each.state() == TransactionState.PREPARE_ABORT) {
        markers.addTxnMarkersToSend(
            coordinatorEpoch, TransactionResult.forId(commits), each, each.prepareComplete(nowMs));
      }
    }
  }

  static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class[] {type}, handler));
  }

  /** The constructors of the classes below would need a whole broker. */
  static <T> T withoutConstructor(Class<T> type) throws Exception {
    Field unsafe = Unsafe.class.getDeclaredField("theUnsafe");
    unsafe.setAccessible(true);
    return type.cast(((Unsafe) unsafe.get(null)).allocateInstance(type));
  }

  static class Markers extends TransactionMarkerChannelManager {
    Markers() {
      super(null, null, null, null, null);
    }

    @Override
    public void addTxnMarkersToSend(
        int epoch,
        TransactionResult result,
        TransactionMetadata prepared,
        TxnTransitMetadata completed) {
      List<TopicPartition> partitions = List.copyOf(prepared.topicPartitions());
      completion =
          () -> {
            partitions.forEach(prepared::removePartition);
            states.appendTransactionToLog(
                ID, epoch, completed, error -> BoxedUnit.UNIT, error -> false, LOCAL);
          };
      if (partitions.isEmpty()) {
        complete();
      } else {
        events.add(
            "marker %s %d %d %s %s"
                .formatted(
                    result,
                    prepared.producerId(),
                    prepared.producerEpoch(),
                    prepared.clientTransactionVersion().supportsEpochBump() ? "V2" : "V1",
                    partitions.stream().map(TopicPartition::partition).sorted().toList()));
      }
    }
  }

  static class Log extends ReplicaManager {
    static final LogConfig CONFIG = new LogConfig(Map.of());

    Log() {
      super(
          null, null, null, null, null, null, null, null, null, null, null, null, null, null, null,
          null, null, null, null, null, null);
    }

    @Override
    public TopicIdPartition topicIdPartition(TopicPartition partition) {
      return new TopicIdPartition(Uuid.ONE_UUID, partition);
    }

    @Override
    public Option<LogConfig> getLogConfig(TopicPartition partition) {
      return Option.apply(CONFIG);
    }

    @Override
    public void appendRecords(
        long timeoutMs,
        short acks,
        boolean internal,
        AppendOrigin origin,
        scala.collection.Map batches,
        Function1 callback,
        Function1 stats,
        RequestLocal local,
        scala.collection.Map guards,
        short transactionVersion) {
      if (appendError != Errors.NOT_ENOUGH_REPLICAS) {
        for (var record : ((MemoryRecords) batches.values().head()).records()) {
          stored = Utils.toNullableArray(record.value());
          events.add("record " + (stored == null ? "" : HexFormat.of().formatHex(stored)));
        }
      }
      callback.apply(Map.of(batches.keys().head(), new PartitionResponse(appendError)));
    }
  }
}
