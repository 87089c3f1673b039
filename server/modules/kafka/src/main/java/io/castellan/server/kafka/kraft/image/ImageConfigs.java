package io.castellan.server.kafka.kraft.image;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.store.ConfigStore;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** The reading half of a config store. A config's version only says whether its entity exists. */
public abstract class ImageConfigs implements ConfigStore {
  private final Supplier<MetadataImage> image;
  private volatile NodeCheck nodeCheck = NodeCheck.NONE;

  protected ImageConfigs(Supplier<MetadataImage> image) {
    this.image = image;
  }

  public void setNodeCheck(NodeCheck check) {
    nodeCheck = check;
  }

  @Override
  public NodeCheck nodeCheck() {
    return nodeCheck;
  }

  protected static VersionedConfig configOf(ClusterImage cluster, ConfigEntity entity) {
    boolean missing = entity.isTopic() && cluster.topic(entity.name()) == null;
    return new VersionedConfig(cluster.config(entity), missing ? -1 : 0);
  }

  @Override
  public CompletableFuture<List<String>> readTopicConfigs(
      BiConsumer<String, Map<String, String>> onRead, BiConsumer<String, String> onUnreadable) {
    ClusterImage cluster = image.get().cluster();
    cluster.topicConfigs().forEach(onRead);
    return completedFuture(List.copyOf(cluster.topics().keySet()));
  }
}
