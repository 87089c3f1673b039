package io.castellan.server.kafka.zk.store;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.zk.data.ControllerZnode;
import io.castellan.server.kafka.zk.data.PartitionStateZnode;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.GetData;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Corrects a broker's image with the controller and the partition states that ZooKeeper holds. The
 * controller pushes the image, so a broker cannot tell a quiet cluster from a controller that no
 * longer reaches it. Owned by the controller lane.
 */
public final class StoredImageReader {
  private final RetryingZkClient znodes;
  private final Supplier<ClusterImage> images;
  private final IntSupplier brokerId;

  /** The callers that have come during a read share the next one. */
  private final List<Consumer<Optional<ClusterImage>>> waiting = new ArrayList<>();

  private boolean isReading;

  public StoredImageReader(
      RetryingZkClient znodes, Supplier<ClusterImage> images, IntSupplier brokerId) {
    this.znodes = znodes;
    this.images = images;
    this.brokerId = brokerId;
  }

  /** Reads the states of this broker's partitions. The result is empty if one cannot be read. */
  public void read(Consumer<Optional<ClusterImage>> done) {
    waiting.add(done);
    readNext();
  }

  private void readNext() {
    if (!isReading && !waiting.isEmpty()) {
      isReading = true;
      Read read = new Read(List.copyOf(waiting));
      waiting.clear();
      znodes.sync(read::start);
    }
  }

  private record Hosted(TopicPartition id, PartitionImage known) {}

  private final class Read {
    private final List<Consumer<Optional<ClusterImage>>> callers;
    private final ClusterImage image = images.get();
    private final ClusterMetadataDelta delta = new ClusterMetadataDelta();
    private final Map<String, Map<Integer, PartitionImage>> changed = new HashMap<>();
    private boolean hasFailed;

    Read(List<Consumer<Optional<ClusterImage>>> callers) {
      this.callers = callers;
    }

    void start() {
      List<Hosted> hosted = new ArrayList<>();
      for (TopicImage topic : image.topics().values()) {
        for (PartitionImage known : topic.partitions()) {
          if (known.replicas().contains(brokerId.getAsInt())) {
            hosted.add(new Hosted(new TopicPartition(topic.name(), known.partition()), known));
          }
        }
      }
      znodes.readAll(
          hosted,
          each -> PartitionStateZnode.path(each.id.topic(), each.id.partition()),
          this::onState,
          () -> znodes.read(ControllerZnode.PATH, false, this::finish));
    }

    private void onState(Hosted hosted, ZkOperationResult<GetData.Response> result) {
      PartitionImage known = hosted.known;
      if (result.error() == KeeperError.NO_NODE
          || (result.isOk() && result.get().stat().version() == known.partitionEpoch())) {
        return;
      }
      PartitionState state =
          KafkaClusterZnodeReader.parseOrNull(
              result,
              node ->
                  PartitionStateZnode.decode(hosted.id.topic(), known.partition(), node.data()));
      if (state == null) {
        hasFailed = true;
        return;
      }
      changed
          .computeIfAbsent(hosted.id.topic(), name -> new HashMap<>())
          .put(
              known.partition(),
              new PartitionImage(
                  known.partition(),
                  state.leader(),
                  state.leaderEpoch(),
                  known.replicas(),
                  state.isr(),
                  result.get().stat().version(),
                  known.failedReplicas()));
    }

    private void finish(ZkOperationResult<GetData.Response> result) {
      ControllerZnode controller =
          KafkaClusterZnodeReader.parseOrNull(result, node -> ControllerZnode.decode(node.data()));
      delta.setController(controller == null ? -1 : controller.brokerId());
      for (TopicImage topic : image.topics().values()) {
        Map<Integer, PartitionImage> stored = changed.get(topic.name());
        if (stored != null) {
          List<PartitionImage> partitions =
              topic.partitions().stream()
                  .map(known -> stored.getOrDefault(known.partition(), known))
                  .toList();
          delta.putTopic(new TopicImage(topic.name(), topic.id(), partitions));
        }
      }
      Optional<ClusterImage> current =
          hasFailed ? Optional.empty() : Optional.of(image.apply(delta));
      callers.forEach(caller -> caller.accept(current));
      isReading = false;
      readNext();
    }
  }
}
