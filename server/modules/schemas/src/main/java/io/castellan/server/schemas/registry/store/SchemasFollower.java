package io.castellan.server.schemas.registry.store;

import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.lane.Clock;
import io.castellan.server.schemas.registry.core.RegistryChange;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.castellan.server.schemas.registry.core.RegistryState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the topic into the state, when it is asked to. Thread-safe. */
final class SchemasFollower implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SchemasFollower.class);
  private static final int MAX_RECORD_BYTES = 16 << 20;
  private static final int MAX_LOGGED_RECORDS = 20;

  /**
   * A state that has all records before an offset, and perhaps later ones.
   *
   * @param exists whether the topic does
   * @param sequence as of that offset; null if no writer has begun one
   */
  record Snapshot(
      RegistryState state, long offset, boolean exists, @Nullable WriteSequence sequence) {}

  private final SchemasTopic topic;
  private final Clock clock;
  private final StateBudget budget;
  private final StateBudget.Account account;
  private final IdWatermark watermark = new IdWatermark();
  private final AtomicLong syncsStarted = new AtomicLong();

  private final SchemaRegistryConfig.Policy policy;
  private RegistryState state;
  private String topicId = "";
  private long position;
  private @Nullable WriteSequence sequence;
  private long lastSync;

  /** The leader's epoch at the last sync, and that of the last batch that was applied. */
  private int leaderEpoch = -1;

  private int batchEpoch = -1;
  private @Nullable String tooLarge;
  private boolean encrypted;

  /** Null while the topic is being loaded. */
  private volatile @Nullable Snapshot snapshot;

  /** Whether the last sync timed out, so that the next one may well do so too. */
  private volatile boolean stalled;

  private volatile @Nullable Long foreignWriteMs;
  private volatile long skippedRecords;
  private volatile byte[] awaitedWrite = {};
  private volatile long awaitedOffset = -1;

  SchemasFollower(
      SchemasTopic topic, SchemaRegistryConfig.Policy policy, StateBudget budget, Clock clock) {
    this.policy = policy;
    this.state = new RegistryState(0, policy);
    this.topic = topic;
    this.clock = clock;
    this.budget = budget;
    this.account = budget.open(StateKind.SCHEMAS);
  }

  /** Returns the state as of the last sync, or null if the topic is not loaded. */
  @Nullable Snapshot snapshot() {
    return snapshot;
  }

  /** Returns when another program last wrote to the topic since it was loaded, or null. */
  @Nullable Long foreignWriteMs() {
    return foreignWriteMs;
  }

  /** Returns the topic that this node last had schemas in, or "". */
  String lastTopic() {
    return watermark.topic();
  }

  long skippedRecords() {
    return skippedRecords;
  }

  /** Starts to look out for the records of a write, whose response may get lost. */
  synchronized void await(byte[] writeId) {
    awaitedWrite = writeId;
    awaitedOffset = -1;
  }

  /** Returns where that write begins, or -1 if it has not been read. */
  long awaitedOffset() {
    return awaitedOffset;
  }

  /** Like {@link #sync}, but returns false where that would fail or is likely to take long. */
  boolean trySync() {
    long earlier = syncsStarted.get();
    if (stalled || snapshot == null) {
      return false;
    }
    synchronized (this) {
      try {
        // Those who waited for the lock share one request.
        if (lastSync <= earlier && !stalled) {
          sync();
        }
        return lastSync > earlier;
      } catch (IOException | RegistryException e) {
        return false;
      }
    }
  }

  /** Applies every record that is committed by now. */
  synchronized Snapshot sync() throws IOException {
    if (tooLarge != null) {
      throw new RegistryException(RegistryException.STORE_FAILED, tooLarge);
    }
    long number = syncsStarted.incrementAndGet();
    long startMs = clock.monotonicMs();
    try {
      List<Path> directories = topic.directories();
      state.reserveIds(watermark.load(directories));
      readToEnd();
      if (state.maxId() > 0 && position > 0) {
        watermark.save(state.maxId(), topic.name, directories);
      }
    } catch (IOException e) {
      stalled = e instanceof SchemasTopic.Timeout;
      throw e;
    } catch (LoadGuard.HeapTooSmall e) {
      tooLarge = String.valueOf(e.getMessage());
      restart();
      log.error("The schema registry has stopped. {}", tooLarge);
      throw new RegistryException(RegistryException.STORE_FAILED, tooLarge);
    }
    if (snapshot == null && position > 0) {
      log.info(
          "Loaded the schema registry topic={} subjects={} versions={} skippedRecords={} ms={}",
          topic.name,
          state.subjectCount(),
          state.versionCount(),
          skippedRecords,
          clock.monotonicMs() - startMs);
    }
    if (snapshot == null && state.lacksIds()) {
      log.warn(
          "The schema registry's topic lacks ids that this node has seen, and they will not be used again. Unless those schemas were deleted, check the topic's name, or import them from a backup topic={} highestId={}",
          topic.name,
          state.maxId());
    }
    String secret = state.encryptedSubject();
    if (secret != null && !encrypted) {
      log.error(
          "The schema registry refuses its topic, because Confluent's registry has encrypted metadata in it with metadata.encoder.secret."
              + " Read the schemas through that registry and import them into a new topic, or delete these versions there permanently topic={} subject={}",
          topic.name,
          secret);
    }
    encrypted = secret != null;
    Snapshot current = new Snapshot(state, position, !topicId.isEmpty(), sequence);
    snapshot = current;
    stalled = false;
    lastSync = number;
    return current;
  }

  private void readToEnd() throws IOException {
    String currentId = topic.id();
    if (!currentId.equals(topicId)) {
      if (position > 0) {
        log.warn(
            "The schema registry's topic has been deleted, and its schemas with it topic={}",
            topic.name);
      }
      restart();
      topicId = currentId;
    }
    if (topicId.isEmpty()) {
      return;
    }
    var end = topic.end();
    if ((end.leaderEpoch() != leaderEpoch || end.offset() < position) && batchEpoch >= 0) {
      long epochEnd = topic.endOfEpoch(batchEpoch);
      if (end.offset() < position || (epochEnd >= 0 && epochEnd < position)) {
        log.error(
            "The schema registry's topic has lost records, as after an unclean leader election."
                + " Loading it again topic={}",
            topic.name);
        restart();
      }
    }
    leaderEpoch = end.leaderEpoch();
    LoadGuard guard = new LoadGuard(budget, end::offset);
    while (position < end.offset()) {
      long before = position;
      ByteBuf batches = topic.fetch(position);
      if (batches == null) {
        position = Math.max(position, topic.start());
      } else {
        apply(batches);
      }
      if (position == before) {
        throw new IOException("its leader returned no record at offset " + position);
      }
      account.set(state.bytes());
      guard.onRecord((int) (position - before));
    }
  }

  /** Forgets the records, but not which ids they used. */
  private void restart() {
    snapshot = null;
    state = new RegistryState(state.maxId(), policy);
    account.set(0);
    position = 0;
    sequence = null;
    batchEpoch = -1;
    skippedRecords = 0;
  }

  private void apply(ByteBuf buffer) throws IOException {
    try (EntryReader reader = new EntryReader(MAX_RECORD_BYTES)) {
      for (Records batches = new Records().wrap(buffer); batches.next(); ) {
        batches.ensureValid();
        boolean legacy = batches.magic() < RecordBatch.MAGIC;
        boolean sequenced = !legacy && batches.batch().producerId() == WriteSequence.PRODUCER_ID;
        // Release 0.4 ignores the sequence. Only a conditional append excludes its writes.
        if (sequence != null && !sequenced && snapshot != null && topic.isStandalone()) {
          foreignWriteMs = clock.monotonicMs();
        }
        if (legacy || !batches.batch().isControl()) {
          for (reader.open(batches); reader.next(); ) {
            if (reader.record().offset() >= position) {
              apply(reader.record());
            }
          }
        }
        if (sequenced) {
          sequence = WriteSequence.after(batches.batch());
        }
        batchEpoch = legacy ? -1 : batches.batch().partitionLeaderEpoch();
        position = Math.max(position, batches.lastOffset() + 1);
      }
    } catch (InvalidRecordException e) {
      throw new IOException(
          "the batch at offset " + position + " is corrupt: " + e.getMessage(), e);
    }
  }

  private void apply(Record record) {
    ByteBuf stored = record.key();
    byte[] key = stored == null ? new byte[0] : ByteBufUtil.getBytes(stored);
    // That record may lack the header, and in a mirror it lacks the producer id too.
    boolean foreign = !Arrays.equals(key, RegistryChange.SEQUENCE.key());
    for (RecordHeader header : record.headers()) {
      if (header.key().equals(SchemasTopic.WRITER_HEADER)) {
        foreign = false;
        if (awaitedOffset < 0 && Arrays.equals(header.value(), awaitedWrite)) {
          awaitedOffset = record.offset();
        }
      }
    }
    if (foreign && snapshot != null) {
      foreignWriteMs = clock.monotonicMs();
    }
    ByteBuf value = record.value();
    String problem = state.apply(key, value == null ? null : ByteBufUtil.getBytes(value), foreign);
    if (problem != null) {
      long count = skippedRecords + 1;
      skippedRecords = count;
      if (count <= MAX_LOGGED_RECORDS || Long.bitCount(count) == 1) {
        log.warn(
            "The schema registry cannot make full use of a record, and leaves it as it is topic={}"
                + " offset={} reason=[{}] count={}",
            topic.name,
            record.offset(),
            problem,
            count);
      }
    }
  }

  @Override
  public synchronized void close() {
    account.close();
  }
}
