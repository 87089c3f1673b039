package io.castellan.server.kafka.zk.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.LegacyZkOffsetStorage;
import io.castellan.server.kafka.zk.data.ConsumerOffsetZnode;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores consumer offsets in the znodes under {@code /consumers}. Runs on the controller lane. */
public final class ZkConsumerOffsetStore implements LegacyZkOffsetStorage {
  private static final Logger log = LoggerFactory.getLogger(ZkConsumerOffsetStore.class);
  private static final byte[] NO_DATA = {};
  private static final int ANY_VERSION = -1;

  private final RetryingZkClient znodes;
  private final Executor lane;

  public ZkConsumerOffsetStore(RetryingZkClient znodes, Executor lane) {
    this.znodes = znodes;
    this.lane = lane;
  }

  @Override
  public void commit(
      String group, TopicPartition partition, long offset, Consumer<ErrorCode> done) {
    String path = ConsumerOffsetZnode.path(group, partition.topic(), partition.partition());
    byte[] data = ConsumerOffsetZnode.encode(offset);
    List<String> parents = ConsumerOffsetZnode.parents(group, partition.topic());
    lane.execute(() -> set(path, data, parents, done));
  }

  private void set(String path, byte[] data, List<String> parents, Consumer<ErrorCode> done) {
    znodes.write(
        path,
        data,
        ANY_VERSION,
        written -> {
          if (written.error() == KeeperError.NO_NODE) {
            createParents(path, data, parents, 0, done);
          } else {
            finish(path, written.error(), done);
          }
        });
  }

  /**
   * Creates an offset znode after creating its missing parents. Tolerates another client creating
   * any of these znodes at the same time.
   */
  private void createParents(
      String path, byte[] data, List<String> parents, int next, Consumer<ErrorCode> done) {
    boolean leaf = next == parents.size();
    znodes.create(
        leaf ? path : parents.get(next),
        leaf ? data : NO_DATA,
        CreateMode.PERSISTENT,
        created -> {
          boolean exists = created.error() == KeeperError.NODE_EXISTS;
          if (leaf && exists) {
            set(path, data, parents, done);
          } else if (leaf || !(created.isOk() || exists)) {
            finish(path, created.error(), done);
          } else {
            createParents(path, data, parents, next + 1, done);
          }
        });
  }

  private static void finish(String path, KeeperError error, Consumer<ErrorCode> done) {
    if (error != KeeperError.OK) {
      log.warn("Failed to commit offset to ZooKeeper path={} error={}", path, error);
    }
    done.accept(
        switch (error) {
          case OK -> ErrorCode.NONE;
          case QUOTA_EXCEEDED -> ErrorCode.INVALID_COMMIT_OFFSET_SIZE;
          default -> ErrorCode.UNKNOWN_SERVER_ERROR;
        });
  }

  @Override
  public void fetch(String group, TopicPartition partition, BiConsumer<ErrorCode, Long> done) {
    String path = ConsumerOffsetZnode.path(group, partition.topic(), partition.partition());
    lane.execute(() ->
        znodes.read(
            path,
            false,
            read -> {
              if (read.error() == KeeperError.NO_NODE) {
                done.accept(ErrorCode.NONE, -1L);
              } else if (read.isOk()) {
                parse(path, read.get().data(), done);
              } else {
                log.warn(
                    "Failed to read offset from ZooKeeper path={} error={}", path, read.error());
                done.accept(ErrorCode.UNKNOWN_SERVER_ERROR, -1L);
              }
            }));
  }

  private static void parse(String path, byte @Nullable [] data, BiConsumer<ErrorCode, Long> done) {
    long offset;
    try {
      offset = ConsumerOffsetZnode.decode(path, data);
    } catch (MalformedKafkaZnodeException e) {
      log.warn("Cannot parse an offset stored in ZooKeeper: {}", e.getMessage());
      done.accept(ErrorCode.UNKNOWN_SERVER_ERROR, -1L);
      return;
    }
    done.accept(ErrorCode.NONE, offset);
  }
}
