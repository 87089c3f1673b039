package io.castellan.server.kafka.kraft;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.kraft.controller.QuorumController;
import io.castellan.server.kafka.kraft.image.ImageRecords;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.MetadataReplay;
import io.castellan.server.kafka.kraft.image.TokenRecords;
import io.castellan.server.kafka.raft.MetadataLogReader;
import io.castellan.server.kafka.raft.RaftClient;
import io.castellan.server.kafka.raft.RaftListener;
import io.castellan.server.kafka.raft.RaftReader;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.kafka.raft.core.LeaderAndEpoch;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.RaftBatch;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Turns the committed log into images, and passes them and the leadership on. Owned by the node's
 * lane.
 */
final class MetadataLoader implements RaftListener {
  private final int nodeId;
  private final RaftClient raft;
  private final MetadataReplay replay;
  private final @Nullable QuorumController controller;
  private final Account security;
  private final Predicate<List<byte[]>> mayDrop;
  private final List<Runnable> imageListeners = new CopyOnWriteArrayList<>();
  private final List<Runnable> leaderListeners = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> caughtUp = new CompletableFuture<>();
  private volatile MetadataImage image;
  private volatile long timestampMs;

  MetadataLoader(
      KraftSettings settings,
      RaftClient raft,
      @Nullable QuorumController controller,
      Scope state,
      Predicate<List<byte[]>> mayDrop) {
    this.mayDrop = mayDrop;
    this.nodeId = settings.nodeId();
    this.raft = raft;
    this.replay = new MetadataReplay(settings.clusterId());
    this.controller = controller;
    this.security = state.open(StateKind.ACLS);
    this.image = replay.image();
  }

  /** What a node's files hold. */
  record Local(MetadataImage image, MetadataLogReader.Contents files) {}

  /**
   * Replays all that a node's files hold, committed or not, without changing them.
   *
   * @throws ConfigException if this release does not understand it
   */
  static Local check(KraftSettings settings) {
    MetadataReplay local = new MetadataReplay(settings.clusterId());
    try {
      MetadataLogReader.Contents files =
          MetadataLogReader.read(
              settings.metadataDir(),
              settings.isController(),
              new RaftReader() {
                @Override
                public void onSnapshot(OffsetAndEpoch end, Iterator<byte[]> values) {
                  local.loadSnapshot(end.offset(), values);
                }

                @Override
                public void onCommit(RaftBatch batch) {
                  local.apply(batch.baseOffset(), batch.lastOffset(), batch.values());
                }
              });
      return new Local(requireSupported(local.image()), files);
    } catch (IllegalStateException e) {
      throw new ConfigException(
          settings.metadataDir().resolve(SnapshotFile.DIRECTORY) + ": " + e.getMessage());
    }
  }

  private static MetadataImage requireSupported(MetadataImage image) {
    String refusal = image.refusal();
    if (refusal != null) {
      throw new IllegalStateException(refusal);
    }
    return image;
  }

  /** Returns the newest committed state. Thread-safe. */
  MetadataImage image() {
    return image;
  }

  /** Returns when the last record of {@link #image} was appended. Thread-safe. */
  long timestampMs() {
    return timestampMs;
  }

  boolean wasDeleted(Uuid topicId) {
    return replay.wasDeleted(topicId);
  }

  CompletableFuture<Void> caughtUp() {
    return caughtUp;
  }

  /** Adds listeners, which run on the lane. Thread-safe. */
  void subscribe(Runnable onImage, Runnable onLeaderChange) {
    imageListeners.add(onImage);
    leaderListeners.add(onLeaderChange);
  }

  @Override
  public void onSnapshot(OffsetAndEpoch end, Iterator<byte[]> values) {
    replay.loadSnapshot(end.offset(), values);
  }

  @Override
  public void onCommit(RaftBatch batch) {
    replay.apply(batch.baseOffset(), batch.lastOffset(), batch.values());
  }

  @Override
  public void onDelivered() {
    MetadataImage next = replay.image();
    // Nothing is published until the replay first reaches the high watermark. An earlier state may
    // have a feature level or an unfinished migration that this release refuses, although the
    // cluster has long left it behind.
    if (!caughtUp.isDone()
        && (next.offset() + 1 < raft.highWatermark() || raft.highWatermark() < 0)) {
      return;
    }
    publish(next);
  }

  private void publish(MetadataImage next) {
    requireSupported(next);
    if (next.acls() != image.acls() || next.tokens().size() != image.tokens().size()) {
      security.set(
          next.acls().sizeInBytes()
              + next.tokens().values().stream().mapToLong(TokenRecords::sizeOf).sum());
    }
    image = next;
    timestampMs = raft.stats().timestampMs();
    if (controller != null) {
      controller.onImage(next);
    }
    if (next.isInitialized()) {
      caughtUp.complete(null);
      imageListeners.forEach(Runnable::run);
    }
  }

  @Override
  public void onLeaderChange(LeaderAndEpoch leader) {
    if (controller != null) {
      // Uncommitted state never outlives its epoch, even if this node is elected again. Raft
      // reports this node as the leader only after delivering all earlier records, so the replay is
      // complete.
      controller.deactivate();
      if (leader.leaderId() == nodeId) {
        publish(replay.image());
        controller.activate(leader.epoch(), replay.isInTransaction());
      }
    }
    leaderListeners.forEach(Runnable::run);
  }

  @Override
  public @Nullable Iterable<byte[]> snapshot() {
    MetadataImage current = replay.image();
    // Inside a transaction the image lacks records below the snapshot's offset, which would then be
    // lost. Otherwise it is complete, and being immutable it can be encoded on another thread.
    if (replay.isInTransaction() || !current.isInitialized() || current.refusal() != null) {
      return null;
    }
    MetadataVersion version = current.version();
    return () ->
        ImageRecords.of(current).map(record -> version.versioned(record).encode()).iterator();
  }

  @Override
  public boolean mayDrop(List<byte[]> values) {
    return mayDrop.test(values);
  }

  @Override
  public void onFailure(RuntimeException cause) {
    raft.stats().loadErrors.increment();
    if (!caughtUp.completeExceptionally(
        new BrokerClusterJoinException(String.valueOf(cause.getMessage())))) {
      throw cause; // Stops the lane, and with it the node.
    }
  }
}
