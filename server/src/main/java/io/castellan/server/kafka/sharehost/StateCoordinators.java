package io.castellan.server.kafka.sharehost;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.StateWrite;
import io.castellan.server.kafka.share.StoredState;
import io.castellan.server.kafka.share.state.ShareStateShard;
import io.castellan.server.kafka.share.state.ShareStateTopic;
import io.castellan.server.kafka.share.state.StateSummary;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes share state requests to the share coordinator of each share partition, on this broker or
 * another. Creates the share state topic if it is missing.
 */
public final class StateCoordinators implements StateStore {
  private final KeyedShards<ShareStateShard> shards;
  private final Supplier<ClusterImage> cluster;
  private final IntSupplier brokerId;
  private final PerBroker<RemoteState> peers;
  private final Runnable topicCreation;

  /**
   * Creates a persister.
   *
   * @param shards the share coordinator shards on this broker
   * @param cluster supplies the current partition leaders
   * @param peers the clients for other brokers
   * @param topicCreation requests the creation of {@code __share_group_state} without blocking
   */
  public StateCoordinators(
      KeyedShards<ShareStateShard> shards,
      Supplier<ClusterImage> cluster,
      IntSupplier brokerId,
      PerBroker<RemoteState> peers,
      Runnable topicCreation) {
    this.shards = shards;
    this.cluster = cluster;
    this.brokerId = brokerId;
    this.peers = peers;
    this.topicCreation = topicCreation;
  }

  /** Runs the local or the remote operation, depending on which broker coordinates the key. */
  private void ask(
      ShareKey key,
      ShardQuestion here,
      Consumer<RemoteState> elsewhere,
      Consumer<ErrorCode> refused) {
    ClusterImage image = cluster.get();
    TopicImage topic = image.topic(ShareStateTopic.NAME);
    if (topic == null) {
      topicCreation.run();
      refused.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
      return;
    }
    PartitionImage partition =
        topic.partition(KeyedShards.partitionOf(key.text(), topic.partitions().size()));
    if (partition == null) {
      refused.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    } else if (partition.leader() == brokerId.getAsInt()) {
      shards.submit(key.text(), here::run, refused);
    } else {
      RemoteState peer = peers.to(image.broker(partition.leader()));
      if (peer == null) {
        refused.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
      } else {
        elsewhere.accept(peer);
      }
    }
  }

  private interface ShardQuestion {
    void run(ShareStateShard shard, long nowMs, io.castellan.server.kafka.shard.Effects out);
  }

  @Override
  public void read(
      ShareKey key, int leaderEpoch, BiConsumer<ErrorCode, @Nullable StoredState> answer) {
    ask(
        key,
        (shard, nowMs, out) -> shard.read(key, leaderEpoch, answer, nowMs, out),
        peer -> peer.read(key, leaderEpoch, answer),
        error -> answer.accept(error, null));
  }

  @Override
  public void write(StateWrite write, Consumer<ErrorCode> answer) {
    ask(
        write.key(),
        (shard, nowMs, out) -> shard.write(write, answer, nowMs, out),
        peer -> peer.write(write, answer),
        answer);
  }

  @Override
  public void initialize(
      ShareKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> answer) {
    ask(
        key,
        (shard, nowMs, out) -> shard.initialize(key, stateEpoch, startOffset, answer, nowMs, out),
        peer -> peer.initialize(key, stateEpoch, startOffset, answer),
        answer);
  }

  @Override
  public void delete(ShareKey key, Consumer<ErrorCode> answer) {
    ask(
        key,
        (shard, nowMs, out) -> shard.delete(key, answer, nowMs, out),
        peer -> peer.delete(key, answer),
        answer);
  }

  @Override
  public void summary(ShareKey key, BiConsumer<ErrorCode, StateSummary> answer) {
    ask(
        key,
        (shard, nowMs, out) ->
            out.answer(error -> answer.accept(error, shard.summary(key)), ErrorCode.NONE),
        peer -> peer.summary(key, answer),
        error -> answer.accept(error, StateSummary.NONE));
  }
}
