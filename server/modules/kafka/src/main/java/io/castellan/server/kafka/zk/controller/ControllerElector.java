package io.castellan.server.kafka.zk.controller;

import io.castellan.server.kafka.zk.data.ControllerEpochZnode;
import io.castellan.server.kafka.zk.data.ControllerZnode;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.lane.Lane;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.GetData;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Elects the controller through the {@code /controller} znode. Owned by the controller lane.
 *
 * <p>The winner creates {@code /controller} and increments {@code /controller_epoch} in one multi.
 * Each epoch therefore belongs to one controller, and the epoch znode's version fences all earlier
 * ones.
 */
public final class ControllerElector {
  private static final Logger log = LoggerFactory.getLogger(ControllerElector.class);

  /** The head start that the others get in an election after this broker has handed over. */
  private static final int DEFER_MS = 1000;

  /** How long they get it, so that two brokers with a bad link do not just swap the role. */
  private static final int DEFER_PERIOD_MS = 300_000;

  /**
   * Notified when this broker is elected controller or resigns, or when another broker is elected.
   */
  interface Listener {
    /**
     * Called when this broker becomes the controller.
     *
     * @param epochVersion the data version of the epoch znode, which is used for fencing
     */
    void onElected(int epoch, int epochVersion);

    /** Called when this broker is no longer the controller. */
    void onResigned();

    /** Called when another broker is the controller. */
    void onOtherControllerElected(int brokerId);
  }

  private final RetryingZkClient znodes;
  private final int brokerId;
  private final Lane lane;
  private final IntSupplier highestSeenEpoch;
  private final Listener listener;
  private final Consumer<String> onUnsupported;
  private boolean elected;
  private boolean shuttingDown;
  private boolean standingAside;
  private long deferUntilMs = Long.MIN_VALUE;

  /** The controller epoch that this broker tried to claim in its latest election attempt. */
  private int candidateEpoch = -1;

  /**
   * The broker ID and ZooKeeper session ID of the current controller, if that is another broker.
   */
  private int otherControllerId = -1;

  private long otherControllerSession;

  /**
   * Creates the elector.
   *
   * @param highestSeenEpoch supplies the highest controller epoch that this broker has seen
   * @param onUnsupported receives an error message if a KRaft controller takes over; the broker
   *     must then stop
   */
  public ControllerElector(
      RetryingZkClient znodes,
      int brokerId,
      Lane lane,
      IntSupplier highestSeenEpoch,
      Listener listener,
      Consumer<String> onUnsupported) {
    this.znodes = znodes;
    this.brokerId = brokerId;
    this.lane = lane;
    this.highestSeenEpoch = highestSeenEpoch;
    this.listener = listener;
    this.onUnsupported = onUnsupported;
  }

  /** Returns whether a watch event on this path requires a call to {@link #checkController}. */
  public static boolean isElectionPath(String path) {
    return path.equals(ControllerZnode.PATH) || path.equals(ControllerEpochZnode.PATH);
  }

  /** Reads and watches {@code /controller}, and runs for controller if it does not exist. */
  public void checkController() {
    znodes.exists(
        ControllerZnode.PATH,
        true,
        result -> {
          if (result.isOk()) {
            readController();
          } else if (result.error() == KeeperError.NO_NODE) {
            resign("/controller was deleted");
            if (lane.clock().monotonicMs() < deferUntilMs) {
              var _ = lane.schedule(DEFER_MS, this::runIfWilling);
            } else {
              runIfWilling();
            }
          }
        });
  }

  private void runIfWilling() {
    if (!shuttingDown && !standingAside) {
      runForController();
    }
  }

  /** Resigns as controller, and runs again only if no other broker does. */
  public void handOver() {
    deferUntilMs = lane.clock().monotonicMs() + DEFER_PERIOD_MS;
    deleteControllerZnodeIfOwnedBy(
        znodes.sessionId(), "broker " + brokerId + " cannot reach a running broker");
  }

  /** Resigns as controller before shutdown, and stops taking part in controller elections. */
  public void resignForShutdown() {
    shuttingDown = true;
    if (elected) {
      deleteControllerZnodeIfOwnedBy(
          znodes.sessionId(), "broker " + brokerId + " is shutting down");
    }
  }

  /** Resigns and stays out of elections, or lets the next {@link #checkController} take part. */
  public void setStandingAside(boolean aside) {
    standingAside = aside;
    if (aside && elected) {
      deleteControllerZnodeIfOwnedBy(
          znodes.sessionId(), "broker " + brokerId + " has a local fault");
    }
  }

  /** Resigns because the session expired, which deleted {@code /controller}. */
  public void onExpired() {
    resign("the ZooKeeper session expired");
  }

  /**
   * Resigns as controller after a write failed its controller epoch check, which shows that another
   * controller was elected.
   */
  public void onFenced() {
    resign("another controller was elected");
    checkController();
  }

  /**
   * Deletes the znode of a controller whose process is down but whose session has not expired. The
   * deletion checks the epoch version, so it cannot remove a newly elected controller.
   */
  public void evictDeadController(int controllerId) {
    if (controllerId != otherControllerId) {
      return;
    }
    // Delete /controller only if the dead controller's session still owns it, because a healthy
    // controller may be elected in the meantime.
    deleteControllerZnodeIfOwnedBy(otherControllerSession, "broker " + controllerId + " is down");
  }

  /**
   * Deletes {@code /controller} if it still belongs to the given session, which triggers a new
   * election.
   */
  private void deleteControllerZnodeIfOwnedBy(long session, String reason) {
    znodes.read(
        ControllerEpochZnode.PATH,
        false,
        epoch -> {
          if (epoch.isOk()) {
            znodes.exists(
                ControllerZnode.PATH,
                false,
                found -> {
                  if (found.isOk() && found.get().stat().ephemeralOwner() == session) {
                    log.warn(
                        "Deleting /controller to trigger a new controller election reason={}",
                        reason);
                    deleteControllerZnode(session, epoch.get().stat().version(), reason);
                  }
                });
          } else if (epoch.error() == KeeperError.NO_NODE) {
            createEpochZnode(() -> deleteControllerZnodeIfOwnedBy(session, reason));
          }
        });
  }

  private void deleteControllerZnode(long session, int epochVersion, String reason) {
    znodes.multi(
        List.of(
            new ZkMultiOperation.CheckVersion(ControllerEpochZnode.PATH, epochVersion),
            new ZkMultiOperation.DeleteNode(ControllerZnode.PATH, -1)),
        result -> {
          log.debug("Deletion of /controller finished result={}", result.error());
          if (result.error() == KeeperError.BAD_VERSION) {
            deleteControllerZnodeIfOwnedBy(
                // Retry the deletion, because /controller_epoch changed after it was read. An
                // operator may have edited it.
                session, reason);
          }
        });
  }

  private void readController() {
    znodes.read(
        ControllerZnode.PATH,
        false,
        result -> {
          if (result.error() == KeeperError.NO_NODE) {
            checkController();
          } else if (result.isOk()) {
            onControllerZnodeRead(result.get());
          }
        });
  }

  private void onControllerZnodeRead(GetData.Response node) {
    ControllerZnode controller;
    try {
      controller = ControllerZnode.decode(node.data());
    } catch (MalformedKafkaZnodeException e) {
      // The /controller znode cannot be parsed, so no broker knows which one is the controller.
      // Delete the znode to force a new election.
      deleteControllerZnodeIfOwnedBy(node.stat().ephemeralOwner(), String.valueOf(e.getMessage()));
      return;
    }
    String refusal = controller.refusal();
    if (refusal != null) {
      resign("a KRaft controller holds /controller");
      onUnsupported.accept(refusal);
    } else if (node.stat().ephemeralOwner() != znodes.sessionId()) {
      otherControllerId = controller.brokerId();
      otherControllerSession = node.stat().ephemeralOwner();
      resign("broker " + controller.brokerId() + " holds /controller");
      listener.onOtherControllerElected(controller.brokerId());
    } else if (!elected) {
      // This broker's session owns /controller, so it won the election but lost the response to the
      // multi that created the znode.
      znodes.read(
          ControllerEpochZnode.PATH,
          false,
          result -> {
            if (elected || (!result.isOk() && result.error() != KeeperError.NO_NODE)) {
              return;
            }
            // The epoch is null if /controller_epoch was deleted or cannot be parsed.
            Integer epoch =
                KafkaClusterZnodeReader.parseOrNull(
                    result, epochNode -> ControllerEpochZnode.decode(epochNode.data()));
            if (epoch != null && epoch == candidateEpoch) {
              becomeController(epoch, result.get().stat().version());
            } else {
              // /controller_epoch no longer holds the epoch that this broker wrote, so another
              // controller may have been elected since. Force a new election.
              deleteControllerZnodeIfOwnedBy(
                  znodes.sessionId(),
                  "/controller_epoch is "
                      + epoch
                      + " but this broker was elected with epoch "
                      + candidateEpoch);
            }
          });
    }
  }

  private void runForController() {
    znodes.read(
        ControllerEpochZnode.PATH,
        false,
        result -> {
          if (result.isOk()) {
            runForController(result.get());
          } else if (result.error() == KeeperError.NO_NODE) {
            createEpochZnode(this::runForController);
          }
        });
  }

  /**
   * Creates a missing epoch znode, either in a new cluster or after an operator deleted it. It
   * starts at the highest known epoch, because brokers would reject a controller that restarted
   * from 0.
   */
  private void createEpochZnode(Runnable onCreated) {
    new KafkaClusterZnodeReader(znodes)
        .highestControllerEpoch(highestInStates -> {
          int epoch = Math.max(highestInStates, highestSeenEpoch.getAsInt());
          if (epoch > ControllerEpochZnode.INITIAL) {
            log.warn(
                "Recreating the missing znode {} with the highest known controller epoch={}",
                ControllerEpochZnode.PATH,
                epoch);
          }
          znodes.create(
              ControllerEpochZnode.PATH,
              ControllerEpochZnode.encode(epoch),
              CreateMode.PERSISTENT,
              created -> {
                if (created.isOk() || created.error() == KeeperError.NODE_EXISTS) {
                  onCreated.run();
                }
              });
        });
  }

  private void runForController(GetData.Response epochNode) {
    int epoch;
    try {
      epoch = ControllerEpochZnode.decode(epochNode.data());
    } catch (MalformedKafkaZnodeException e) {
      // The epoch znode cannot be parsed. Do not guess an epoch, because brokers would reject a
      // controller whose epoch is too low.
      log.error(
          "Cannot elect a controller ({}). Set /controller_epoch to the highest controller_epoch"
              + " found in the partition state znodes under /brokers/topics",
          e.getMessage());
      awaitEpochZnodeRepair(epochNode.stat().version());
      return;
    }
    runForController(epoch, epochNode.stat().version());
  }

  private void awaitEpochZnodeRepair(int corruptVersion) {
    znodes.exists(
        ControllerEpochZnode.PATH,
        // This sets a watch, so checkController() runs again when the epoch znode changes.
        true,
        current -> {
          if (current.error() == KeeperError.NO_NODE
              || (current.isOk() && current.get().stat().version() != corruptVersion)) {
            checkController();
          }
        });
  }

  private void runForController(int lastEpoch, int epochVersion) {
    int epoch = Math.max(lastEpoch, highestSeenEpoch.getAsInt()) + 1;
    candidateEpoch = epoch;
    byte[] controller = new ControllerZnode(brokerId, lane.clock().wallClockMs(), -1).encode();
    List<ZkMultiOperation> writes =
        List.of(
            znodes.createOp(ControllerZnode.PATH, controller, CreateMode.EPHEMERAL),
            new ZkMultiOperation.SetNode(
                ControllerEpochZnode.PATH, ControllerEpochZnode.encode(epoch), epochVersion));
    znodes.multi(
        writes,
        result -> {
          if (result.isOk()) {
            becomeController(epoch, epochVersion + 1);
          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
            // Either another broker won the election, or this broker won and the response to its
            // multi was lost.
            checkController();
          }
        });
  }

  private void becomeController(int epoch, int epochVersion) {
    if (!elected) {
      elected = true;
      log.info("Elected as controller broker={} epoch={}", brokerId, epoch);
      listener.onElected(epoch, epochVersion);
      // The election may have been in flight when this broker stood aside.
      setStandingAside(standingAside);
    }
  }

  private void resign(String reason) {
    if (elected) {
      elected = false;
      log.info("Resigned as controller broker={} reason={}", brokerId, reason);
      listener.onResigned();
    }
  }
}
