package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.BatchSink;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.backup.BackupManifest.Blob;
import io.castellan.server.copy.backup.BackupManifest.Extent;
import io.castellan.server.copy.backup.BackupManifest.StoredLog;
import io.castellan.server.copy.backup.BackupManifest.StoredTopic;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lane.Clock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Writes one backup, which continues the newest manifest of its store. */
final class BackupWriter implements BatchSink {
  /** About the most that an interrupted backup copies again. */
  private static final long CHECKPOINT_BYTES = 1L << 30;

  private static final int CHECKPOINT_EXTENTS = 100_000;

  private final BackupStore store;
  private final String clusterId;
  private final long timeMs = Clock.SYSTEM.wallClockMs();
  private final Map<String, StoredTopic> topics = new TreeMap<>();
  private final List<Extent> extents = new ArrayList<>();
  private final ByteBuf object = Unpooled.buffer();
  private final BackupExtras earlier;
  private @Nullable String parent;
  private int number = 1;
  private String objectKey;
  private long bytesSinceCheckpoint;

  BackupWriter(BackupStore store, String clusterId) throws IOException {
    this.store = store;
    this.clusterId = clusterId;
    parent = store.manifests().stream().findFirst().orElse(null);
    BackupManifest last = parent == null ? null : store.manifest(parent);
    if (last != null) {
      if (!last.clusterId().equals(clusterId)) {
        throw new IOException(
            "%s has the backups of cluster %s, but this is %s. Use another directory or prefix"
                .formatted(store, last.clusterId(), clusterId));
      }
      number = last.number() + 1;
      topics.putAll(last.topics());
    }
    earlier = last == null ? BackupExtras.NONE : last.extras();
    objectKey = BackupStore.newDataKey(number);
  }

  /** Returns the previous backup's. */
  BackupExtras earlier() {
    return earlier;
  }

  /** Returns the topics of this backup. One that is removed remains in the earlier backups. */
  Set<String> topics() {
    return topics.keySet();
  }

  /** Adds or updates a topic. Returns false if the backup has another of that name. */
  boolean define(String name, TopicSpec spec) {
    StoredTopic stored = topics.getOrDefault(name, new StoredTopic(spec, number, new TreeMap<>()));
    boolean isSame =
        spec.hasOrigin(stored.spec().origin()) && spec.partitions() >= stored.spec().partitions();
    if (isSame) {
      topics.put(name, new StoredTopic(spec, stored.since(), stored.logs()));
    }
    return isSame;
  }

  private StoredTopic topicOf(PartitionId id) {
    return requireNonNull(topics.get(id.topic()));
  }

  /** Records the source's log start offset, from which a restore starts. */
  void setStart(PartitionId id, long offset) {
    StoredLog log = topicOf(id).log(id.partition());
    topicOf(id)
        .logs()
        .put(
            id.partition(),
            new StoredLog(
                Math.max(log.start(), Math.min(offset, log.end())), log.end(), log.fingerprint()));
  }

  @Override
  public Map<PartitionId, CopyTail> open(Collection<PartitionId> ids, PartitionFailures failures) {
    Map<PartitionId, CopyTail> tails = new HashMap<>();
    for (PartitionId id : ids) {
      StoredLog log = topicOf(id).logs().get(id.partition());
      tails.put(id, log == null ? CopyTail.NEW : new CopyTail(log.end(), log.fingerprint(), false));
    }
    return tails;
  }

  @Override
  public CompletableFuture<Map<PartitionId, ClusterException>> write(
      Map<PartitionId, Append> appends) throws IOException {
    Map<PartitionId, ClusterException> failures = new HashMap<>();
    for (var each : new TreeMap<>(appends).entrySet()) {
      PartitionId id = each.getKey();
      Chunk chunk = each.getValue().chunk();
      StoredLog log = topicOf(id).log(id.partition());
      try {
        topicOf(id)
            .logs()
            .put(
                id.partition(),
                new StoredLog(
                    log.end() == 0 ? chunk.from() : log.start(),
                    chunk.to(),
                    CopyTail.fingerprintOf(chunk.batches(), chunk.to() - 1)));
        extents.add(
            new Extent(
                id.topic(),
                id.partition(),
                chunk.from(),
                chunk.to(),
                chunk.maxTimestamp(),
                add(chunk.batches())));
      } catch (InvalidRecordException e) {
        failures.put(
            id,
            new ClusterException(
                ErrorCode.INVALID_RECORD, "The source has an invalid batch: " + e.getMessage()));
      }
    }
    if (bytesSinceCheckpoint >= CHECKPOINT_BYTES || extents.size() >= CHECKPOINT_EXTENTS) {
      checkpoint();
    }
    return CompletableFuture.completedFuture(failures);
  }

  /** Stores some bytes, at the latest before the next manifest. */
  Blob add(ByteBuf content) throws IOException {
    if (object.readableBytes() + content.readableBytes() > BackupStore.OBJECT_BYTES) {
      flush();
    }
    Blob blob =
        new Blob(
            objectKey, object.readableBytes(), content.readableBytes(), BackupStore.crc(content));
    object.writeBytes(content.slice());
    bytesSinceCheckpoint += blob.length();
    return blob;
  }

  private void flush() throws IOException {
    if (object.isReadable()) {
      store.put(objectKey, ByteBufUtil.getBytes(object));
    }
    object.clear();
    objectKey = BackupStore.newDataKey(number);
  }

  void checkpoint() throws IOException {
    commit(false, earlier, List.of());
  }

  BackupManifest finish(BackupExtras extras, List<String> problems) throws IOException {
    return commit(true, extras, problems);
  }

  private BackupManifest commit(boolean finished, BackupExtras extras, List<String> problems)
      throws IOException {
    var manifest =
        new BackupManifest(
            BackupManifest.FORMAT,
            number++,
            parent,
            timeMs,
            finished,
            clusterId,
            topics,
            List.copyOf(extents),
            extras,
            problems);
    flush();
    parent = store.put(manifest);
    extents.clear();
    bytesSinceCheckpoint = 0;
    return manifest;
  }
}
