package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.znodes.ConfigChangeZnode;
import io.castellan.server.kafka.znodes.ConfigZnode;
import io.castellan.server.kafka.znodes.ZnodeFormatException;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the configs of topics, brokers, users, clients, IP addresses, groups and client
 * metrics in ZooKeeper. Thread-safe; callbacks run on the controller lane.
 *
 * <p>Writes are conditional on the version that was read. A user's credentials and quotas share one
 * znode, and a change to one must not undo a change to the other.
 *
 * <p>As in Apache Kafka, an entity whose last config is removed is deleted together with its empty
 * parents. Topics and brokers keep an empty znode.
 */
public final class EntityAdmin {
  private static final Logger log = LoggerFactory.getLogger(EntityAdmin.class);
  private static final byte[] BELL = {};
  private static final int NOWHERE = -1;

  private final Znodes znodes;
  private final Executor lane;

  EntityAdmin(Znodes znodes, Executor lane) {
    this.znodes = znodes;
    this.lane = lane;
  }

  /**
   * An entity's config as read from ZooKeeper.
   *
   * @param version the znode's data version, or -1 if it does not exist
   */
  public record Stored(Map<String, String> settings, int version) {}

  /** A pending config write and its callbacks. */
  private record Replacement(
      String entityPath, Stored seen, byte[] data, Runnable overtaken, Consumer<ErrorCode> done) {
    String path() {
      return ConfigZnode.ROOT + "/" + entityPath;
    }

    String type() {
      return entityPath.substring(0, entityPath.indexOf('/'));
    }
  }

  /**
   * Reads an entity's current config from ZooKeeper.
   *
   * @param entityPath such as {@code topics/t}, {@code brokers/<default>} or {@code
   *     users/alice/clients/app}
   * @param done receives {@code NONE} and the config, or an error, in which case the caller must
   *     not overwrite the config
   */
  public void read(String entityPath, BiConsumer<ErrorCode, Stored> done) {
    String path = ConfigZnode.ROOT + "/" + entityPath;
    Stored nothing = new Stored(Map.of(), NOWHERE);
    lane.execute(
        () ->
            znodes.read(
                path,
                false,
                read -> {
                  if (read.error() == KeeperError.NO_NODE) {
                    done.accept(ErrorCode.NONE, nothing);
                    return;
                  }
                  if (!read.isOk()) {
                    done.accept(Unwritten.error(read.error()), nothing);
                    return;
                  }
                  Stored stored;
                  try {
                    Map<String, String> settings = ConfigZnode.read(path, read.get().data());
                    stored = new Stored(settings, read.get().stat().version());
                  } catch (ZnodeFormatException e) {
                    log.error(
                        "Cannot alter a config because its znode cannot be parsed. Fix or delete"
                            + " it: {}",
                        e.getMessage());
                    done.accept(ErrorCode.UNKNOWN_SERVER_ERROR, nothing);
                    return;
                  }
                  done.accept(ErrorCode.NONE, stored);
                }));
  }

  /**
   * Replaces an entity's config and notifies all brokers.
   *
   * @param expected the config that was read before
   * @param onConflict runs instead of {@code done} if the config has changed since
   * @param done receives {@code NONE} or the error
   */
  public void replace(
      String entityPath,
      Stored seen,
      Map<String, String> settings,
      Runnable overtaken,
      Consumer<ErrorCode> done) {
    Replacement replacement =
        new Replacement(entityPath, seen, ConfigZnode.write(settings), overtaken, done);
    boolean kept = entityPath.startsWith("topics/") || entityPath.startsWith("brokers/");
    lane.execute(
        () -> {
          if (settings.isEmpty() && !kept && seen.version != NOWHERE) {
            remove(replacement);
          } else if (seen.version == NOWHERE) {
            create(replacement);
          } else {
            write(replacement);
          }
        });
  }

  private void write(Replacement replacement) {
    znodes.write(
        replacement.path(),
        replacement.data,
        replacement.seen.version,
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
      case OK -> tell(replacement);
      case BAD_VERSION, NODE_EXISTS, NO_NODE -> lookWhoseItIs(replacement);
      default -> replacement.done.accept(Unwritten.error(error));
    }
  }

  /**
   * Checks whether a conflict was caused by this same write, retried after its response was lost.
   */
  private void lookWhoseItIs(Replacement replacement) {
    znodes.read(
        replacement.path(),
        false,
        read -> {
          if (read.isOk() && Arrays.equals(read.get().data(), replacement.data)) {
            tell(replacement);
          } else {
            replacement.overtaken.run();
          }
        });
  }

  private void createParents(String path, Runnable then, Consumer<ErrorCode> failed) {
    String parent = path.substring(0, path.lastIndexOf('/'));
    znodes.create(
        parent,
        null,
        CreateMode.PERSISTENT,
        created -> {
          if (created.isOk() || created.error() == KeeperError.NODE_EXISTS) {
            then.run();
          } else if (created.error() == KeeperError.NO_NODE) {
            createParents(parent, () -> createParents(path, then, failed), failed);
          } else {
            failed.accept(Unwritten.error(created.error()));
          }
        });
  }

  private void remove(Replacement replacement) {
    znodes.delete(
        replacement.path(),
        replacement.seen.version,
        error -> {
          switch (error) {
            case NOT_EMPTY -> write(replacement); // The user still has per-client configs.
            case OK, NO_NODE -> removeParents(replacement.path(), () -> tell(replacement));
            case BAD_VERSION -> replacement.overtaken.run();
            default -> replacement.done.accept(Unwritten.error(error));
          }
        });
  }

  /**
   * For {@code users/u/clients/c}, deletes the {@code clients} znode if it is empty, and then the
   * user if it has no config.
   */
  private void removeParents(String path, Runnable done) {
    int list = path.lastIndexOf("/clients/");
    if (!path.startsWith(ConfigZnode.USERS + "/") || list < 0) {
      done.run();
      return;
    }
    String user = path.substring(0, list);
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
            znodes.delete(path, read.get().stat().version(), ignored -> done.run());
          } else {
            done.run();
          }
        });
  }

  private static boolean isEmpty(String path, byte @Nullable [] data) {
    try {
      return ConfigZnode.read(path, data).isEmpty();
    } catch (ZnodeFormatException somethingElse) {
      return false;
    }
  }

  private void tell(Replacement replacement) {
    if (ConfigZnode.OWN_TYPES.contains(replacement.type())) {
      znodes.write(
          ConfigZnode.ROOT + "/" + replacement.type(),
          BELL,
          -1,
          rung ->
              replacement.done.accept(
                  rung.error() == KeeperError.NO_NODE
                      ? ErrorCode.NONE
                      : Unwritten.error(rung.error())));
    } else {
      znodes.create(
          ConfigChangeZnode.PREFIX,
          ConfigChangeZnode.write(replacement.entityPath),
          CreateMode.PERSISTENT_SEQUENTIAL,
          told -> replacement.done.accept(Unwritten.error(told.error())));
    }
  }
}
