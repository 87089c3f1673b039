package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Looks up cluster metadata for the produce and fetch paths in the current cluster image. */
final class ClusterImageMetadataLookup implements ClusterMetadataLookup {
  private static final int NO_BROKER = -1;

  private final Supplier<ClusterImage> image;
  private final BooleanSupplier isConnected;
  private final @Nullable String rack;
  private final boolean rackAwareFetch;

  /**
   * Creates a lookup.
   *
   * @param rack this broker's rack
   * @param rackAwareFetch whether consumers are redirected to replicas in their own rack (KIP-392)
   */
  ClusterImageMetadataLookup(
      Supplier<ClusterImage> image,
      BooleanSupplier isConnected,
      @Nullable String rack,
      boolean rackAwareFetch) {
    this.isConnected = isConnected;
    this.image = image;
    this.rack = rack;
    this.rackAwareFetch = rackAwareFetch;
  }

  /**
   * Selects a replica in the consumer's rack. Apache Kafka sends all consumers to the most
   * caught-up replica in the rack. Castellan instead spreads the consumers over all candidate
   * replicas in the rack, which is safe because each of them has the requested offset.
   */
  @Override
  public int preferredReadReplica(List<Integer> brokers, String consumerRack, int choice) {
    if (!rackAwareFetch || consumerRack.equals(rack)) {
      return NO_BROKER;
    }
    ClusterImage current = image.get();
    List<Integer> sameRack = new ArrayList<>(brokers.size());
    for (int id : brokers) {
      BrokerImage broker = current.broker(id);
      if (broker != null && consumerRack.equals(broker.rack())) {
        sameRack.add(id);
      }
    }
    return sameRack.isEmpty() ? NO_BROKER : sameRack.get(Math.floorMod(choice, sameRack.size()));
  }

  @Override
  public @Nullable String topicName(Uuid topicId) {
    TopicImage topic = image.get().topic(topicId);
    return topic == null ? null : topic.name();
  }

  @Override
  public boolean isCutOff() {
    return !isConnected.getAsBoolean();
  }

  @Override
  public boolean exists(String topic, int partition) {
    return image.get().partition(topic, partition) != null;
  }

  @Override
  public @Nullable Leader leader(String topic, int partition, String listenerName) {
    ClusterImage current = image.get();
    PartitionImage partitionImage = current.partition(topic, partition);
    if (partitionImage == null || partitionImage.leader() == PartitionImage.NO_LEADER) {
      return null;
    }
    BrokerImage broker = current.broker(partitionImage.leader());
    BrokerEndpoint endpoint = broker == null ? null : broker.endpoint(listenerName);
    return new Leader(
        partitionImage.leader(),
        partitionImage.leaderEpoch(),
        endpoint == null ? null : endpoint.host(),
        endpoint == null ? -1 : endpoint.port(),
        broker == null ? null : broker.rack());
  }
}
