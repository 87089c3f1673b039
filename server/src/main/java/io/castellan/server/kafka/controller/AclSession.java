package io.castellan.server.kafka.controller;

import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafka.znodes.AclChangeZnode;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Timer;
import io.castellan.server.zkclient.ClientLogin;
import io.castellan.server.zkclient.SessionKey;
import io.castellan.server.zkclient.SessionListener;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkServers;
import io.castellan.server.zkclient.ZkSettings;
import io.castellan.zk.protocol.EventType;
import io.castellan.zk.protocol.KeeperError;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The authorizer's own ZooKeeper session, for ACLs that are stored apart from the broker's metadata
 * ({@code authorizer.zookeeper.url}). Owned by its lane; the public methods are thread-safe.
 */
public final class AclSession implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AclSession.class);

  private final ZooKeeperConnect connect;
  private final String address;
  private final Lane lane;
  private final ZkClient zk;
  private final Znodes znodes;
  private final AclStore store;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private boolean closed;

  /** Starts connecting to ZooKeeper. */
  public AclSession(ZooKeeperConnect connect, ZkServers servers, Lane lane) {
    this.connect = connect;
    this.address = servers.description() + connect.chroot();
    this.lane = lane;
    this.zk =
        ZkClient.start(
            servers,
            new ZkSettings(connect.chroot(), connect.sessionTimeoutMs())
                .withMaxInFlight(connect.maxInFlight())
                .withLogin(ClientLogin.find()),
            lane,
            new Listener());
    this.znodes = new Znodes(zk, new ZnodeAccess(connect.setsAcls()));
    this.store = new AclStore(znodes, lane, lane.clock()::wallClockMs);
  }

  /**
   * Waits for the session, creates the chroot if it is missing, and loads the ACLs.
   *
   * @return a future for the store, which then tracks ACL changes; it fails with {@link
   *     MembershipException} if ZooKeeper cannot be used
   */
  public CompletableFuture<AclStore> open() {
    lane.execute(
        () -> {
          int timeoutMs = connect.connectionTimeoutMs();
          Timer unused =
              lane.schedule(timeoutMs, () -> fail("no session within " + timeoutMs + " ms"));
          createChroot();
        });
    return ready.thenCompose(connected -> store.follow()).thenApply(loaded -> onLoaded());
  }

  /**
   * Logs the result. An empty store is a warning, because a mistyped chroot is created like any
   * other.
   */
  private AclStore onLoaded() {
    int resources = store.table().rules().size();
    if (resources == 0) {
      log.warn(
          "The authorizer's ZooKeeper has no ACLs. If there should be some, check"
              + " authorizer.zookeeper.url; ACLs stored anywhere else are not enforced address={}",
          address);
    } else {
      log.info("Loaded ACLs address={} resources={}", address, resources);
    }
    return store;
  }

  private void createChroot() {
    znodes.createChroot(
        error -> {
          if (error == KeeperError.OK) {
            // Without a chroot nothing has been sent yet, so use a read to confirm the session.
            znodes.exists(AclChangeZnode.LITERAL_PARENT, false, read -> ready.complete(null));
          } else {
            fail("cannot create the chroot: " + error);
          }
        });
  }

  private void fail(String reason) {
    ready.completeExceptionally(
        new MembershipException(
            "Cannot load ACLs from ZooKeeper at "
                + address
                + " ("
                + reason
                + "). Check the authorizer.zookeeper.* keys and that this ZooKeeper is running"));
  }

  @Override
  public void close() {
    lane.execute(
        () -> {
          closed = true;
          znodes.close();
        });
    zk.close();
  }

  private final class Listener implements SessionListener {
    @Override
    public void onConnected(SessionKey session) {}

    @Override
    public void onDisconnected() {}

    @Override
    public void onExpired() {
      if (!closed) {
        store.onExpired();
      }
    }

    @Override
    public void onAuthFailed() {
      fail("authentication failed");
    }

    @Override
    public void onEvent(EventType type, String path) {
      if (!closed) {
        store.onEvent(path);
      }
    }
  }
}
