package io.castellan.server.kafka.zk.controller;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.MetadataWrite;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafka.zk.data.PartitionListZnodeFormat;
import io.castellan.server.kafka.zk.data.PartitionStateZnode;
import io.castellan.server.kafka.zk.data.ReassignmentZnode;
import io.castellan.server.kafka.zk.data.TopicDeletionMarkerZnode;
import io.castellan.server.kafka.zk.data.TopicZnode;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.SetData;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the controller's ZooKeeper writes and reports their results. Owned by the controller
 * lane.
 */
final class ControllerZkWriter {
  private static final Logger log = LoggerFactory.getLogger(ControllerZkWriter.class);

  /**
   * The maximum number of partitions written in one ZooKeeper multi. This keeps the multi far below
   * ZooKeeper's request size limit.
   */
  private static final int PARTITIONS_PER_MULTI = 500;

  /** Receives the results of the controller's ZooKeeper writes. */
  interface ResultListener {
    /**
     * Called with the new znode versions of the partition states that were written successfully.
     */
    void onStatesWritten(Map<TopicPartition, Integer> versions);

    /**
     * Called when the write of a partition state failed because its znode was not in the expected
     * state.
     */
    void onStateConflict(TopicPartition topicPartition);

    /**
     * Called after a write of a topic's replica assignment, with the znode's new version, or with
     * -1 on a version conflict.
     */
    void onTopicWritten(String topic, int version);

    /**
     * Called when a topic's replica assignment could not be written, because the topic's znode
     * would exceed ZooKeeper's size limit, quota or heap.
     */
    void onTopicTooLarge(String topic);

    /** Called when ZooKeeper has no room for states of one topic. Their write stays in flight. */
    void onStatesRefused(List<TopicPartition> partitions, Runnable retry);

    /** Called when a topic's znodes have been deleted. */
    void onTopicDeleted(String topic);
  }

  private final RetryingZkClient znodes;
  private final FencedZkWriter fencedWriter;
  private final KafkaZnodeSchemaVersions format;
  private final ResultListener listener;

  ControllerZkWriter(
      RetryingZkClient znodes,
      FencedZkWriter fencedWriter,
      KafkaZnodeSchemaVersions format,
      ResultListener listener) {
    this.znodes = znodes;
    this.fencedWriter = fencedWriter;
    this.format = format;
    this.listener = listener;
  }

  /** Sends all the given ZooKeeper writes without waiting for any of them to complete. */
  void write(List<MetadataWrite> writes) {
    List<MetadataWrite.SetState> states = new ArrayList<>();
    for (MetadataWrite write : writes) {
      if (write instanceof MetadataWrite.SetState set) {
        states.add(set);
      } else {
        write(write);
      }
    }
    for (int from = 0; from < states.size(); from += PARTITIONS_PER_MULTI) {
      setStates(states.subList(from, Math.min(states.size(), from + PARTITIONS_PER_MULTI)));
    }
  }

  private void write(MetadataWrite write) {
    if (write instanceof MetadataWrite.SetTopic set) {
      setTopic(set);
    } else if (write instanceof MetadataWrite.CreateStates create) {
      createStates(create);
    } else if (write instanceof MetadataWrite.DeleteTopic delete) {
      deleteTopic(delete);
    } else if (write instanceof MetadataWrite.RemoveDeleteRequest remove) {
      deleteNode(TopicDeletionMarkerZnode.path(remove.topic()), () -> {});
    } else if (write instanceof MetadataWrite.RemoveElectionRequest) {
      deleteNode(PartitionListZnodeFormat.PREFERRED_ELECTION_PATH, () -> {});
    } else if (write instanceof MetadataWrite.SetReassignments set) {
      setReassignments(set);
    }
  }

  private void setReassignments(MetadataWrite.SetReassignments set) {
    if (set.targets().isEmpty()) {
      deleteNode(ReassignmentZnode.PATH, () -> {});
    } else {
      byte[] data = new ReassignmentZnode(set.targets()).encode();
      fencedWriter.write(
          List.of(new ZkMultiOperation.SetNode(ReassignmentZnode.PATH, data, -1)),
          result -> {
            if (!result.isOk() && result.error() != KeeperError.NO_NODE) {
              log.warn(
                  "Failed to write the ongoing partition reassignments to ZooKeeper path={}"
                      + " error={}",
                  ReassignmentZnode.PATH,
                  result.error());
            }
          });
    }
  }

  private void setTopic(MetadataWrite.SetTopic set) {
    String path = TopicZnode.path(set.topic());
    fencedWriter.write(
        List.of(
            new ZkMultiOperation.SetNode(path, TopicZnode.encode(set.assignment()), set.version())),
        result -> {
          if (result.isOk()) {
            SetData.Response written = (SetData.Response) result.get().get(0);
            listener.onTopicWritten(set.topic(), written.stat().version());
          } else if (result.error() == KeeperError.MARSHALLING_ERROR
              || result.error() == KeeperError.QUOTA_EXCEEDED) {
            listener.onTopicTooLarge(set.topic());
          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
            listener.onTopicWritten(set.topic(), -1);
          }
        });
  }

  /**
   * Returns an encoder of partition states that caches its results, because thousands of partitions
   * share a few distinct states.
   */
  private Function<PartitionState, byte[]> cachingEncoder() {
    Map<PartitionState, byte[]> encoded = new HashMap<>();
    return state -> encoded.computeIfAbsent(state, key -> PartitionStateZnode.encode(key, format));
  }

  /**
   * Writes the partition states in one ZooKeeper multi, and retries them one by one if the multi
   * fails.
   */
  private void setStates(List<MetadataWrite.SetState> sets) {
    Function<PartitionState, byte[]> encoder = cachingEncoder();
    List<ZkMultiOperation> writes = new ArrayList<>(sets.size());
    for (MetadataWrite.SetState set : sets) {
      TopicPartition partition = set.topicPartition();
      writes.add(
          new ZkMultiOperation.SetNode(
              PartitionStateZnode.path(partition.topic(), partition.partition()),
              encoder.apply(set.state()),
              set.version()));
    }
    fencedWriter.write(
        writes,
        result -> {
          if (result.isOk()) {
            Map<TopicPartition, Integer> versions = new LinkedHashMap<>();
            for (int i = 0; i < sets.size(); i++) {
              SetData.Response written = (SetData.Response) result.get().get(i);
              versions.put(sets.get(i).topicPartition(), written.stat().version());
            }
            listener.onStatesWritten(versions);
          } else if (result.error() == KeeperError.SESSION_EXPIRED) {
            // The session has expired, so leave these partition state writes to the next
            // controller.
            return;
          } else if (sets.size() > 1) {
            sets.forEach(set -> setStates(List.of(set)));
          } else if (result.error() == KeeperError.QUOTA_EXCEEDED) {
            listener.onStatesRefused(List.of(sets.get(0).topicPartition()), () -> setStates(sets));
          } else {
            listener.onStateConflict(sets.get(0).topicPartition());
          }
        });
  }

  /**
   * Creates partition state znodes in batches. A failed batch is retried per partition, because a
   * previous controller or a retried multi may have created some of the znodes.
   */
  private void createStates(MetadataWrite.CreateStates create) {
    List<Map.Entry<Integer, PartitionState>> states = new ArrayList<>(create.states().entrySet());
    // The topic's "partitions" parent znode is created together with the znodes of partition 0.
    boolean withParent = create.states().containsKey(0);
    Function<PartitionState, byte[]> encoder = cachingEncoder();
    for (int from = 0; from < states.size(); from += PARTITIONS_PER_MULTI) {
      List<Map.Entry<Integer, PartitionState>> batch =
          states.subList(from, Math.min(states.size(), from + PARTITIONS_PER_MULTI));
      List<ZkMultiOperation> writes = new ArrayList<>();
      if (withParent && from == 0) {
        writes.add(createPersistentOp(PartitionStateZnode.partitionsPath(create.topic())));
      }
      for (var state : batch) {
        writes.add(
            createPersistentOp(PartitionStateZnode.partitionPath(create.topic(), state.getKey())));
        byte[] data = encoder.apply(state.getValue());
        writes.add(createStateOp(create.topic(), state.getKey(), data));
      }
      fencedWriter.write(
          writes,
          result -> {
            if (result.isOk()) {
              Map<TopicPartition, Integer> versions = new LinkedHashMap<>();
              for (var state : batch) {
                versions.put(new TopicPartition(create.topic(), state.getKey()), 0);
              }
              listener.onStatesWritten(versions);
            } else if (result.error() == KeeperError.QUOTA_EXCEEDED) {
              SortedMap<Integer, PartitionState> refused = new TreeMap<>();
              batch.forEach(state -> refused.put(state.getKey(), state.getValue()));
              listener.onStatesRefused(
                  refused.keySet().stream()
                      .map(index -> new TopicPartition(create.topic(), index))
                      .toList(),
                  () -> createStates(new MetadataWrite.CreateStates(create.topic(), refused)));
            } else if (result.error() != KeeperError.SESSION_EXPIRED) {
              batch.forEach(state -> createState(create.topic(), state.getKey(), state.getValue()));
            }
          });
    }
  }

  private void createState(String topic, int partition, PartitionState state) {
    TopicPartition topicPartition = new TopicPartition(topic, partition);
    Runnable onRefused =
        () ->
            listener.onStatesRefused(
                List.of(topicPartition), () -> createState(topic, partition, state));
    ensureExists(
        PartitionStateZnode.partitionsPath(topic),
        onRefused,
        () ->
            ensureExists(
                PartitionStateZnode.partitionPath(topic, partition),
                onRefused,
                () ->
                    fencedWriter.write(
                        List.of(
                            createStateOp(
                                topic, partition, PartitionStateZnode.encode(state, format))),
                        result -> {
                          if (result.isOk()) {
                            listener.onStatesWritten(Map.of(topicPartition, 0));
                          } else if (result.error() == KeeperError.NODE_EXISTS) {
                            listener.onStateConflict(topicPartition);
                          } else if (result.error() == KeeperError.QUOTA_EXCEEDED) {
                            onRefused.run();
                          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
                            log.warn(
                                "Failed to create the partition state znode partition={} error={}",
                                topicPartition,
                                result.error());
                          }
                        })));
  }

  private void ensureExists(String path, Runnable onRefused, Runnable done) {
    fencedWriter.write(
        List.of(createPersistentOp(path)),
        result -> {
          if (result.error() == KeeperError.QUOTA_EXCEEDED) {
            onRefused.run();
          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
            // Continue after any error except session expiry. If this parent znode is still
            // missing, the creation of its child fails and reports the error.
            done.run();
          }
        });
  }

  /**
   * Deletes a topic's partition znodes in batches, then deletes the topic's remaining znodes one at
   * a time.
   */
  private void deleteTopic(MetadataWrite.DeleteTopic delete) {
    String topic = delete.topic();
    List<Integer> partitions = List.copyOf(delete.partitions());
    List<List<Integer>> batches = new ArrayList<>();
    for (int from = 0; from < partitions.size(); from += PARTITIONS_PER_MULTI) {
      batches.add(
          partitions.subList(from, Math.min(partitions.size(), from + PARTITIONS_PER_MULTI)));
    }
    znodes.forEach(
        batches,
        (batch, next) -> deletePartitions(topic, batch, next),
        () ->
            deleteTree(
                TopicZnode.path(topic),
                () ->
                    deleteNode(
                        EntityConfigZnode.topicPath(topic),
                        () ->
                            deleteNode(
                                TopicDeletionMarkerZnode.path(topic),
                                () -> listener.onTopicDeleted(topic)))));
  }

  private void deletePartitions(String topic, List<Integer> partitions, Runnable done) {
    List<ZkMultiOperation> writes = new ArrayList<>(2 * partitions.size());
    for (int partition : partitions) {
      writes.add(new ZkMultiOperation.DeleteNode(PartitionStateZnode.path(topic, partition), -1));
      writes.add(
          new ZkMultiOperation.DeleteNode(PartitionStateZnode.partitionPath(topic, partition), -1));
    }
    fencedWriter.write(
        writes,
        result -> {
          if (result.error() != KeeperError.SESSION_EXPIRED) {
            done.run();
          }
        });
  }

  private void deleteTree(String path, Runnable done) {
    znodes.children(
        path,
        false,
        result -> {
          if (result.isOk()) {
            znodes.forEach(
                result.get().children(),
                (child, next) -> deleteTree(path + "/" + child, next),
                () -> deleteNode(path, done));
          } else if (result.error() == KeeperError.NO_NODE) {
            done.run();
          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
            log.error(
                "Cannot delete a znode because listing its children failed. Check its ACL; the next"
                    + " controller retries the deletion path={} error={}",
                path,
                result.error());
          }
        });
  }

  private void deleteNode(String path, Runnable done) {
    fencedWriter.write(
        List.of(new ZkMultiOperation.DeleteNode(path, -1)),
        result -> {
          if (result.isOk() || result.error() == KeeperError.NO_NODE) {
            done.run();
          } else if (result.error() == KeeperError.NOT_EMPTY) {
            // A child znode was created after the children were listed, so delete the subtree
            // again.
            deleteTree(path, done);
          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
            log.error("Failed to delete znode path={} error={}", path, result.error());
          }
        });
  }

  private ZkMultiOperation createPersistentOp(String path) {
    return znodes.createOp(path, null, CreateMode.PERSISTENT);
  }

  private ZkMultiOperation createStateOp(String topic, int partition, byte[] state) {
    return znodes.createOp(
        PartitionStateZnode.path(topic, partition), state, CreateMode.PERSISTENT);
  }
}
