package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.handler.ClusterLookup;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Looks up cluster metadata for the produce and fetch paths in the current cluster image. */
final class ImageLookup implements ClusterLookup {
  private static final int NOBODY = -1;

  private final Supplier<ClusterImage> image;
  private final @Nullable String rack;
  private final boolean readsNearby;

  ImageLookup(Supplier<ClusterImage> image) {
    this(image, null, false);
  }

  /**
   * Creates a lookup.
   *
   * @param rack this broker's rack
   * @param readsNearby whether consumers are redirected to replicas in their own rack (KIP-392)
   */
  ImageLookup(Supplier<ClusterImage> image, @Nullable String rack, boolean readsNearby) {
    this.image = image;
    this.rack = rack;
    this.readsNearby = readsNearby;
  }

  /**
   * Apache Kafka sends all consumers to the most caught-up replica in the rack. Every candidate has
   * the requested offset, so Castellan spreads the consumers over all of them.
   */
  @Override
  public int nearer(List<Integer> brokers, String consumerRack, int choice) {
    if (!readsNearby || consumerRack.equals(rack)) {
      return NOBODY;
    }
    ClusterImage now = image.get();
    List<Integer> near = new ArrayList<>(brokers.size());
    for (int id : brokers) {
      BrokerImage broker = now.broker(id);
      if (broker != null && consumerRack.equals(broker.rack())) {
        near.add(id);
      }
    }
    return near.isEmpty() ? NOBODY : near.get(Math.floorMod(choice, near.size()));
  }

  @Override
  public @Nullable String topicName(Uuid topicId) {
    TopicImage topic = image.get().topic(topicId);
    return topic == null ? null : topic.name();
  }

  @Override
  public boolean exists(String topic, int partition) {
    return image.get().partition(topic, partition) != null;
  }

  @Override
  public @Nullable Leader leader(String topic, int partition, String listenerName) {
    ClusterImage now = image.get();
    PartitionImage known = now.partition(topic, partition);
    if (known == null || known.leader() == PartitionImage.NO_LEADER) {
      return null;
    }
    BrokerImage broker = now.broker(known.leader());
    BrokerEndpoint endpoint = broker == null ? null : broker.endpoint(listenerName);
    return new Leader(
        known.leader(),
        known.leaderEpoch(),
        endpoint == null ? null : endpoint.host(),
        endpoint == null ? -1 : endpoint.port(),
        broker == null ? null : broker.rack());
  }
}
