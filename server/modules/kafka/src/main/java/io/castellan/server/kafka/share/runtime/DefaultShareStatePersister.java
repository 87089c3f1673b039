package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.share.coordinator.ShareCoordinatorShard;
import io.castellan.server.kafka.share.coordinator.ShareGroupStateTopic;
import io.castellan.server.kafka.share.coordinator.SharePartitionStateSummary;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.partition.SharePartitionStateUpdate;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes share state requests to the share coordinator of each share partition, on this broker or
 * another. Creates the share state topic if it is missing.
 */
public final class DefaultShareStatePersister implements ShareStatePersister {
  private final CoordinatorRouter<ShareCoordinatorShard> shards;
  private final Supplier<ClusterImage> cluster;
  private final IntSupplier brokerId;
  private final PerBrokerClientCache<RemoteShareCoordinatorClient> clients;
  private final Supplier<ErrorCode> createTopic;

  /**
   * Creates a persister that routes share partition state to the share coordinators.
   *
   * @param shards the share coordinator shards on this broker
   * @param cluster supplies the current partition leaders
   * @param clients the clients for other brokers
   * @param createTopic requests the creation of {@code __share_group_state} without blocking, and
   *     returns why it does not exist yet
   */
  public DefaultShareStatePersister(
      CoordinatorRouter<ShareCoordinatorShard> shards,
      Supplier<ClusterImage> cluster,
      IntSupplier brokerId,
      PerBrokerClientCache<RemoteShareCoordinatorClient> clients,
      Supplier<ErrorCode> createTopic) {
    this.shards = shards;
    this.cluster = cluster;
    this.brokerId = brokerId;
    this.clients = clients;
    this.createTopic = createTopic;
  }

  /**
   * Routes a request to the share partition's coordinator. Runs {@code local} if this broker is
   * that coordinator, and {@code remote} if another broker is.
   */
  private void route(
      SharePartitionKey key,
      LocalOperation local,
      Consumer<RemoteShareCoordinatorClient> remote,
      Consumer<ErrorCode> onError) {
    ClusterImage image = cluster.get();
    TopicImage topic = image.topic(ShareGroupStateTopic.NAME);
    if (topic == null) {
      // An image without topics is that of a broker that has yet to learn of the others.
      boolean tooFewBrokers =
          createTopic.get() == ErrorCode.INVALID_REPLICATION_FACTOR && !image.topics().isEmpty();
      onError.accept(
          tooFewBrokers
              ? ErrorCode.INVALID_REPLICATION_FACTOR
              : ErrorCode.COORDINATOR_NOT_AVAILABLE);
      return;
    }
    PartitionImage partition =
        topic.partition(
            CoordinatorRouter.partitionOf(key.asCoordinatorKey(), topic.partitions().size()));
    if (partition == null) {
      onError.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    } else if (partition.leader() == brokerId.getAsInt()) {
      shards.submit(key.asCoordinatorKey(), local::run, onError);
    } else {
      RemoteShareCoordinatorClient client = clients.forBroker(image.broker(partition.leader()));
      if (client == null) {
        onError.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
      } else {
        remote.accept(client);
      }
    }
  }

  private interface LocalOperation {
    void run(
        ShareCoordinatorShard shard,
        long nowMs,
        io.castellan.server.kafka.coordinator.CoordinatorResult out);
  }

  @Override
  public void read(
      SharePartitionKey key,
      int leaderEpoch,
      BiConsumer<ErrorCode, @Nullable PersistedSharePartitionState> callback) {
    route(
        key,
        (shard, nowMs, out) -> shard.read(key, leaderEpoch, callback, nowMs, out),
        client -> client.read(key, leaderEpoch, callback),
        error -> callback.accept(error, null));
  }

  @Override
  public void write(SharePartitionStateUpdate update, Consumer<ErrorCode> callback) {
    route(
        update.key(),
        (shard, nowMs, out) -> shard.write(update, callback, nowMs, out),
        client -> client.write(update, callback),
        callback);
  }

  @Override
  public void initialize(
      SharePartitionKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> callback) {
    route(
        key,
        (shard, nowMs, out) -> shard.initialize(key, stateEpoch, startOffset, callback, nowMs, out),
        client -> client.initialize(key, stateEpoch, startOffset, callback),
        callback);
  }

  @Override
  public void delete(SharePartitionKey key, Consumer<ErrorCode> callback) {
    route(
        key,
        (shard, nowMs, out) -> shard.delete(key, callback, nowMs, out),
        client -> client.delete(key, callback),
        // A topic that could never be created has no state to delete.
        error ->
            callback.accept(
                error == ErrorCode.INVALID_REPLICATION_FACTOR ? ErrorCode.NONE : error));
  }

  @Override
  public void summary(
      SharePartitionKey key, BiConsumer<ErrorCode, SharePartitionStateSummary> callback) {
    route(
        key,
        (shard, nowMs, out) ->
            out.respond(error -> callback.accept(error, shard.summary(key)), ErrorCode.NONE),
        client -> client.summary(key, callback),
        error -> callback.accept(error, SharePartitionStateSummary.NONE));
  }
}
