package io.castellan.server.kafka.zk.membership;

import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.zk.data.BrokerZnode;
import io.castellan.server.kafka.zk.data.LogDirEventZnode;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker's ephemeral registration znode, created once per session. Owned by the controller
 * lane.
 *
 * <p>As in Apache Kafka, the znode is created empty and written in the same multi, so its data
 * version is 1. Its czxid is the broker epoch (KIP-380).
 *
 * <p>The znode of a killed broker remains until its session expires. An Apache Kafka broker with
 * the same ID fails to start during that time. Castellan instead waits up to one session timeout
 * for the znode to disappear, and fails only if it is still there.
 */
final class BrokerZkRegistration {
  private static final Logger log = LoggerFactory.getLogger(BrokerZkRegistration.class);

  /** How often to check whether the broker ID has become free. */
  private static final int POLL_INTERVAL_MS = 250;

  /**
   * ZooKeeper's default tick time. It is added to the time that the broker waits for an old session
   * to expire, because ZooKeeper expires sessions only once per tick.
   */
  private static final int ZK_TICK_MS = 2_000;

  private final RetryingZkClient znodes;
  private final int brokerId;
  private final Supplier<byte[]> contents;
  private final Lane lane;
  private final int sessionTimeoutMs;
  private final Set<Long> ownExpiredSessions = new HashSet<>();
  private long waitDeadlineMs = -1;
  private @Nullable ScheduledTaskHandle pollTimer;

  /** Whether the current ZooKeeper session is known to own the broker's registration znode. */
  private boolean registered;

  /** Whether the broker's registration data has changed since it was last written to its znode. */
  private boolean outdated;

  /**
   * Creates the object that registers this broker in ZooKeeper.
   *
   * @param contents supplies the znode's data for each write
   * @param sessionTimeoutMs how long the session of a killed broker process is assumed to keep the
   *     znode alive
   */
  BrokerZkRegistration(
      RetryingZkClient znodes,
      int brokerId,
      Supplier<byte[]> contents,
      Lane lane,
      int sessionTimeoutMs) {
    this.znodes = znodes;
    this.brokerId = brokerId;
    this.contents = contents;
    this.lane = lane;
    this.sessionTimeoutMs = sessionTimeoutMs;
  }

  /**
   * Creates a log directory event, which makes the controller check which of the broker's replicas
   * are online (KIP-112).
   */
  static void reportLogDirEvent(RetryingZkClient znodes, int brokerId) {
    znodes.create(
        LogDirEventZnode.PREFIX,
        LogDirEventZnode.encode(brokerId),
        CreateMode.PERSISTENT_SEQUENTIAL,
        result -> {
          if (result.error() != KeeperError.OK) {
            log.warn(
                "Failed to notify the controller through ZooKeeper that a log directory failed or"
                    + " recovered error={}",
                result.error());
          }
        });
  }

  /**
   * Records that a ZooKeeper session of this process has expired. If that session left a
   * registration znode behind, the broker may delete it.
   */
  void onExpired(long sessionId) {
    ownExpiredSessions.add(sessionId);
    registered = false;
  }

  /**
   * Registers the broker.
   *
   * @param done receives the broker epoch
   * @param onFailure receives a one-line reason; not called on session expiry, after which the
   *     caller registers again
   */
  void register(LongConsumer done, Consumer<String> onFailure) {
    if (pollTimer != null) {
      // A registration attempt from an expired session may still be polling for the broker ID to
      // become free. Cancel its timer.
      pollTimer.cancel();
    }
    String path = BrokerZnode.path(brokerId);
    outdated = false;
    List<ZkMultiOperation> writes =
        List.of(
            znodes.createOp(path, null, CreateMode.EPHEMERAL),
            new ZkMultiOperation.SetNode(path, contents.get(), 0));
    znodes.multi(
        writes,
        result -> {
          if (result.isOk() || result.error() == KeeperError.NODE_EXISTS) {
            checkOwner(done, onFailure);
          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
            onFailure.accept(
                "Cannot register the broker in ZooKeeper at " + path + " (" + result.error() + ")");
          }
        });
  }

  /**
   * Rewrites the broker's registration znode. The write waits until this session is known to own
   * the znode, so that another broker's registration is never overwritten.
   */
  void update() {
    if (!registered) {
      outdated = true;
      return;
    }
    znodes.write(
        BrokerZnode.path(brokerId),
        contents.get(),
        -1,
        result ->
            log.info(
                "Update of the broker's registration in ZooKeeper finished brokerId={} result={}",
                brokerId,
                result.error()));
  }

  /** Deletes the znode if this session owns it, and returns whether it did. */
  boolean unregister() {
    if (!registered) {
      return false;
    }
    registered = false;
    znodes.delete(BrokerZnode.path(brokerId), _ -> {});
    return true;
  }

  private void onRegistered() {
    registered = true;
    if (outdated) {
      outdated = false;
      update();
    }
  }

  /** Checks which ZooKeeper session owns the existing registration znode of this broker ID. */
  private void checkOwner(LongConsumer done, Consumer<String> onFailure) {
    String path = BrokerZnode.path(brokerId);
    znodes.exists(
        path,
        false,
        result -> {
          if (result.error() == KeeperError.NO_NODE) {
            register(done, onFailure);
            return;
          }
          if (!result.isOk()) {
            // The ZooKeeper session has expired. The caller registers again in the new session.
            return;
          }
          long owner = result.get().stat().ephemeralOwner();
          if (owner == znodes.sessionId()) {
            log.info(
                "Registered broker in ZooKeeper path={} epoch={}",
                path,
                result.get().stat().czxid());
            onRegistered();
            done.accept(result.get().stat().czxid());
          } else if (ownExpiredSessions.contains(owner)) {
            znodes.delete(path, _ -> register(done, onFailure));
          } else if (shouldWaitForExpiry(owner)) {
            pollTimer = lane.schedule(POLL_INTERVAL_MS, () -> checkOwner(done, onFailure));
          } else {
            onFailure.accept(Fault.BROKER_ID_IN_USE.text(brokerId, path, Long.toHexString(owner)));
          }
        });
  }

  private boolean shouldWaitForExpiry(long owner) {
    long nowMs = lane.clock().monotonicMs();
    if (waitDeadlineMs < 0) {
      waitDeadlineMs = nowMs + sessionTimeoutMs + ZK_TICK_MS;
      log.warn(
          "Broker ID is already registered, possibly by a killed process; waiting for that"
              + " ZooKeeper session to expire id={} session=0x{} maxWaitMs={}",
          brokerId,
          Long.toHexString(owner),
          sessionTimeoutMs + ZK_TICK_MS);
    }
    return nowMs < waitDeadlineMs;
  }
}
