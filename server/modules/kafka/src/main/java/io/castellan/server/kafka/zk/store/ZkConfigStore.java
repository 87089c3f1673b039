package io.castellan.server.kafka.zk.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.metadata.MetadataSize;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafka.zk.data.ConfigChangeNotificationZnode;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.GetData;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The configs under {@code /config}. The version of a config is the data version of its znode.
 *
 * <p>As in Apache Kafka, an entity whose last config is removed is deleted together with its empty
 * parents. Topics and brokers keep an empty znode.
 */
public final class ZkConfigStore implements ConfigStore {
  private static final Logger log = LoggerFactory.getLogger(ZkConfigStore.class);
  private static final byte[] CHANGE_SIGNAL = {};
  private static final int NO_ZNODE = -1;

  private final RetryingZkClient znodes;
  private final Executor lane;
  private final Scope state;

  public ZkConfigStore(RetryingZkClient znodes, Executor lane, Scope state) {
    this.state = state;
    this.znodes = znodes;
    this.lane = lane;
  }

  /**
   * A pending write of an entity's config znode, with the callbacks for completion and for a
   * version conflict.
   */
  private record Replacement(
      String entityPath,
      VersionedConfig expected,
      byte[] data,
      Runnable onConflict,
      Consumer<ErrorCode> done) {
    String path() {
      return EntityConfigZnode.ROOT + "/" + entityPath;
    }

    String type() {
      return entityPath.substring(0, entityPath.indexOf('/'));
    }
  }

  @Override
  public void read(ConfigEntity entity, BiConsumer<ErrorCode, VersionedConfig> done) {
    String path = EntityConfigZnode.path(entity);
    VersionedConfig empty = new VersionedConfig(Map.of(), NO_ZNODE);
    lane.execute(() ->
        znodes.read(
            path,
            false,
            read -> {
              if (read.error() == KeeperError.NO_NODE) {
                done.accept(ErrorCode.NONE, empty);
                return;
              }
              if (!read.isOk()) {
                done.accept(ZkToKafkaErrorMapper.toErrorCode(read.error()), empty);
                return;
              }
              VersionedConfig current;
              try {
                Map<String, String> config = EntityConfigZnode.decode(path, read.get().data());
                current = new VersionedConfig(config, read.get().stat().version());
              } catch (MalformedKafkaZnodeException e) {
                log.error(
                    "Cannot alter a config because its znode cannot be parsed. Correct it; without it the defaults apply, and a shorter retention deletes records: {}",
                    e.getMessage());
                done.accept(ErrorCode.UNKNOWN_SERVER_ERROR, empty);
                return;
              }
              done.accept(ErrorCode.NONE, current);
            }));
  }

  @Override
  public void replace(
      ConfigEntity entity,
      VersionedConfig expected,
      Map<String, String> config,
      Runnable onConflict,
      Consumer<ErrorCode> done) {
    long growth = MetadataSize.growth(entity.toString(), expected.config(), config);
    Account reserved = state.open(StateKind.ACLS);
    Replacement replacement =
        new Replacement(
            ConfigPaths.of(entity),
            expected,
            EntityConfigZnode.encode(config),
            () -> {
              reserved.close();
              onConflict.run();
            },
            error -> {
              reserved.close();
              done.accept(error);
            });
    boolean keepWhenEmpty = entity.isTopic() || entity.isBroker();
    lane.execute(() -> {
      boolean isNew = expected.config().isEmpty() && !entity.isBroker();
      if (!(isNew ? reserved.admitsNew(growth) : reserved.admitsGrowth(growth))) {
        done.accept(ErrorCode.POLICY_VIOLATION);
        return;
      }
      reserved.add(Math.max(0, growth));
      if (config.isEmpty() && !keepWhenEmpty && expected.version() != NO_ZNODE) {
        remove(replacement);
      } else if (expected.version() == NO_ZNODE) {
        create(replacement);
      } else {
        write(replacement);
      }
    });
  }

  @Override
  public CompletableFuture<List<String>> readTopicConfigs(
      BiConsumer<String, Map<String, String>> onRead, BiConsumer<String, String> onUnreadable) {
    TopicConfigScan scan =
        new TopicConfigScan(znodes, onRead, onUnreadable, new CompletableFuture<>());
    lane.execute(scan::start);
    return scan.done;
  }

  /** A read of all topic configs, which starts again if the session expires. */
  private record TopicConfigScan(
      RetryingZkClient znodes,
      BiConsumer<String, Map<String, String>> onRead,
      BiConsumer<String, String> onUnreadable,
      CompletableFuture<List<String>> done) {
    void start() {
      znodes.children(
          EntityConfigZnode.TOPICS,
          false,
          listed -> {
            if (listed.error() == KeeperError.SESSION_EXPIRED) {
              start();
            } else if (listed.isOk()) {
              read(listed.get().children());
            } else {
              done.completeExceptionally(
                  new BrokerClusterJoinException(
                      "Cannot list the topic configs in ZooKeeper ("
                          + listed.error()
                          + "). Check the ACL of "
                          + EntityConfigZnode.TOPICS));
            }
          });
    }

    private void read(List<String> topics) {
      AtomicBoolean expired = new AtomicBoolean();
      znodes.readAll(
          topics,
          EntityConfigZnode::topicPath,
          (topic, result) -> {
            if (result.error() == KeeperError.SESSION_EXPIRED) {
              expired.set(true);
            } else if (result.error() != KeeperError.NO_NODE) {
              report(topic, result);
            }
          },
          () -> {
            if (expired.get()) {
              start();
            } else {
              done.complete(topics);
            }
          });
    }

    private void report(String topic, ZkOperationResult<GetData.Response> result) {
      String path = EntityConfigZnode.topicPath(topic);
      if (!result.isOk()) {
        onUnreadable.accept(topic, path + ": " + result.error());
        return;
      }
      try {
        onRead.accept(topic, EntityConfigZnode.decode(path, result.get().data()));
      } catch (MalformedKafkaZnodeException e) {
        onUnreadable.accept(topic, String.valueOf(e.getMessage()));
      }
    }
  }

  private void write(Replacement replacement) {
    znodes.write(
        replacement.path(),
        replacement.data,
        replacement.expected.version(),
        written -> onWritten(replacement, written.error()));
  }

  private void create(Replacement replacement) {
    String path = replacement.path();
    znodes.create(
        path,
        replacement.data,
        CreateMode.PERSISTENT,
        created -> {
          if (created.error() == KeeperError.NO_NODE) {
            createParents(path, () -> create(replacement), replacement.done);
          } else {
            onWritten(replacement, created.error());
          }
        });
  }

  private void onWritten(Replacement replacement, KeeperError error) {
    switch (error) {
      case OK -> notifyChange(replacement);
      case BAD_VERSION, NODE_EXISTS, NO_NODE -> resolveConflict(replacement);
      default -> replacement.done.accept(ZkToKafkaErrorMapper.toErrorCode(error));
    }
  }

  /**
   * Checks whether a version conflict on the config znode was caused by an earlier attempt of the
   * same write. That happens if the earlier attempt succeeded but its response was lost.
   */
  private void resolveConflict(Replacement replacement) {
    znodes.read(
        replacement.path(),
        false,
        read -> {
          if (read.isOk() && Arrays.equals(read.get().data(), replacement.data)) {
            notifyChange(replacement);
          } else {
            replacement.onConflict.run();
          }
        });
  }

  private void createParents(String path, Runnable onCreated, Consumer<ErrorCode> failed) {
    String parent = path.substring(0, path.lastIndexOf('/'));
    znodes.create(
        parent,
        null,
        CreateMode.PERSISTENT,
        created -> {
          if (created.isOk() || created.error() == KeeperError.NODE_EXISTS) {
            onCreated.run();
          } else if (created.error() == KeeperError.NO_NODE) {
            createParents(parent, () -> createParents(path, onCreated, failed), failed);
          } else {
            failed.accept(ZkToKafkaErrorMapper.toErrorCode(created.error()));
          }
        });
  }

  private void remove(Replacement replacement) {
    znodes.delete(
        replacement.path(),
        replacement.expected.version(),
        error -> {
          switch (error) {
            // The user's znode still has children with per-client configs, so write an empty config
            // instead of deleting it.
            case NOT_EMPTY -> write(replacement);
            case OK, NO_NODE -> removeParents(replacement.path(), () -> notifyChange(replacement));
            case BAD_VERSION -> replacement.onConflict.run();
            default -> replacement.done.accept(ZkToKafkaErrorMapper.toErrorCode(error));
          }
        });
  }

  /**
   * Cleans up the parents of a deleted {@code users/<user>/clients/<client>} config znode. Deletes
   * the {@code clients} znode if it has no children, and then the user's znode if it holds no
   * config.
   */
  private void removeParents(String path, Runnable done) {
    int clientsIndex = path.lastIndexOf("/clients/");
    if (!path.startsWith(EntityConfigZnode.USERS + "/") || clientsIndex < 0) {
      done.run();
      return;
    }
    String user = path.substring(0, clientsIndex);
    znodes.delete(
        user + "/clients",
        error -> {
          if (error == KeeperError.OK) {
            removeIfEmpty(user, done);
          } else {
            done.run();
          }
        });
  }

  private void removeIfEmpty(String path, Runnable done) {
    znodes.read(
        path,
        false,
        read -> {
          if (read.isOk() && isEmpty(path, read.get().data())) {
            znodes.delete(path, read.get().stat().version(), _ -> done.run());
          } else {
            done.run();
          }
        });
  }

  private static boolean isEmpty(String path, byte @Nullable [] data) {
    try {
      return EntityConfigZnode.decode(path, data).isEmpty();
    } catch (MalformedKafkaZnodeException unparsable) {
      return false;
    }
  }

  private void notifyChange(Replacement replacement) {
    if (EntityConfigZnode.KRAFT_ONLY_TYPES.contains(replacement.type())) {
      znodes.write(
          EntityConfigZnode.ROOT + "/" + replacement.type(),
          CHANGE_SIGNAL,
          -1,
          signalled ->
              replacement.done.accept(
                  signalled.error() == KeeperError.NO_NODE
                      ? ErrorCode.NONE
                      : ZkToKafkaErrorMapper.toErrorCode(signalled.error())));
    } else {
      znodes.create(
          ConfigChangeNotificationZnode.PREFIX,
          ConfigChangeNotificationZnode.encode(replacement.entityPath),
          CreateMode.PERSISTENT_SEQUENTIAL,
          created -> onNotified(replacement, created.error()));
    }
  }

  private void onNotified(Replacement replacement, KeeperError error) {
    Runnable respond = () -> replacement.done.accept(ZkToKafkaErrorMapper.toErrorCode(error));
    if (error == KeeperError.QUOTA_EXCEEDED) {
      VersionedConfig before = replacement.expected;
      znodes.restore(
          replacement.path(),
          before.version() == NO_ZNODE ? null : EntityConfigZnode.encode(before.config()),
          respond);
    } else {
      respond.run();
    }
  }
}
