package io.castellan.server.kafka.zk.membership;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.FeatureRange;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.store.FeatureStore;
import io.castellan.server.kafka.zk.data.BrokerZnode;
import io.castellan.server.kafka.zk.data.FeatureZnode;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.zk.protocol.KeeperError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Updates the cluster's finalized features in ZooKeeper. Thread-safe; callbacks run on the
 * controller lane.
 */
public final class ZkFeatureStore implements FeatureStore {
  private final RetryingZkClient znodes;
  private final Executor lane;
  private final KafkaZnodeSchemaVersions format;
  private final Consumer<ClusterMetadataDelta> publish;
  private final Runnable flushPublished;

  /**
   * Creates the updater of the finalized features.
   *
   * @param flushPublished applies pending changes to the metadata cache immediately; normally they
   *     are applied only after the lane has run all its queued tasks
   */
  ZkFeatureStore(
      RetryingZkClient znodes,
      Executor lane,
      KafkaZnodeSchemaVersions format,
      Consumer<ClusterMetadataDelta> publish,
      Runnable flushPublished) {
    this.znodes = znodes;
    this.lane = lane;
    this.format = format;
    this.publish = publish;
    this.flushPublished = flushPublished;
  }

  @Override
  public void readSupportedFeatures(Consumer<@Nullable List<Map<String, FeatureRange>>> done) {
    lane.execute(() ->
        znodes.children(
            BrokerZnode.PARENT,
            false,
            result -> {
              if (result.isOk()) {
                readSupportedFeatures(result.get().children(), done);
              } else {
                done.accept(null);
              }
            }));
  }

  private void readSupportedFeatures(
      List<String> names, Consumer<@Nullable List<Map<String, FeatureRange>>> done) {
    List<Map<String, FeatureRange>> brokers = new ArrayList<>();
    znodes.forEach(
        names,
        (name, next) ->
            znodes.read(
                BrokerZnode.PARENT + "/" + name,
                false,
                result -> {
                  if (result.isOk()) {
                    BrokerZnode broker =
                        KafkaClusterZnodeReader.parseOrNull(
                            result,
                            node -> BrokerZnode.decode(BrokerZnode.parseId(name), node.data()));
                    brokers.add(broker == null ? Map.of() : broker.features());
                  }
                  next.run();
                }),
        () -> done.accept(brokers));
  }

  @Override
  public void set(
      FinalizedFeatures expected, Map<String, Integer> levels, Consumer<ErrorCode> done) {
    byte[] data = new FeatureZnode(true, levels).encode(format);
    lane.execute(() ->
        znodes.write(
            FeatureZnode.PATH,
            data,
            (int) expected.epoch(),
            written -> {
              if (written.isOk()) {
                ClusterMetadataDelta delta = new ClusterMetadataDelta();
                delta.setFeatures(new FinalizedFeatures(written.get().stat().version(), levels));
                publish.accept(delta);
                // Update this broker's metadata cache before responding, because the client may
                // describe the features right after the response.
                flushPublished.run();
                done.accept(ErrorCode.NONE);
              } else {
                done.accept(
                    written.error() == KeeperError.BAD_VERSION
                        ? ErrorCode.INVALID_UPDATE_VERSION
                        : ErrorCode.REQUEST_TIMED_OUT);
              }
            }));
  }
}
