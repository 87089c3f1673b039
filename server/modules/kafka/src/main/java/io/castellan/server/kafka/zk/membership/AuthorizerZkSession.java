package io.castellan.server.kafka.zk.membership;

import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.membership.BrokerResources;
import io.castellan.server.kafka.zk.data.AclChangeNotificationZnode;
import io.castellan.server.kafka.zk.store.BrokerZnodeAclPolicy;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.kafka.zk.store.ZkAclStore;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSaslLoginLoader;
import io.castellan.server.zkclient.ZkClientSettings;
import io.castellan.server.zkclient.ZkSessionEventListener;
import io.castellan.zk.protocol.EventType;
import io.castellan.zk.protocol.KeeperError;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The authorizer's own ZooKeeper session, for ACLs that are stored apart from the broker's metadata
 * ({@code authorizer.zookeeper.url}). Owned by its lane; the public methods are thread-safe.
 */
public final class AuthorizerZkSession implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AuthorizerZkSession.class);

  private final ZooKeeperConnect connect;
  private final String address;
  private final Lane lane;
  private final ZkClient zk;
  private final RetryingZkClient znodes;
  private final Scope state = StateBudget.PROCESS.scope();
  private final ZkAclStore store;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private boolean closed;

  /** Starts connecting to ZooKeeper. */
  public AuthorizerZkSession(
      ZooKeeperConnect connect, ZkClientConnectionConfig servers, Lane lane) {
    this.connect = connect;
    this.address = servers.description() + connect.chroot();
    this.lane = lane;
    this.zk =
        ZkClient.start(
            servers,
            new ZkClientSettings(connect.chroot(), connect.sessionTimeoutMs())
                .withMaxInFlight(connect.maxInFlight())
                .withLogin(ZkClientSaslLoginLoader.find()),
            lane,
            new SessionEventHandler());
    this.znodes = new RetryingZkClient(zk, new BrokerZnodeAclPolicy(connect.setsAcls()));
    this.store = new ZkAclStore(znodes, lane, state, lane.clock()::wallClockMs);
  }

  /** Starts a session on an event loop and a lane of its own, which close with the broker. */
  static AuthorizerZkSession start(ZooKeeperConnect connect, BrokerResources resources) {
    ChannelSecurityInitializer security =
        connect.tls() == null
            ? ChannelSecurityInitializer.NONE
            : TlsContext.open(connect.tls()).clientSecurity();
    ZkClientConnectionConfig servers =
        ZkClientConnectionConfig.tcp(
            resources.add(NettyTransport.open("acl-zk-client", 1)).withSecurity(security),
            connect.servers().stream()
                .map(server -> InetSocketAddress.createUnresolved(server.host(), server.port()))
                .toList());
    return resources.add(new AuthorizerZkSession(connect, servers, resources.startLane("acl")));
  }

  /**
   * Waits for the session, creates the chroot if it is missing, and loads the ACLs.
   *
   * @return a future for the store, which then tracks ACL changes; it fails with {@link
   *     BrokerClusterJoinException} if ZooKeeper cannot be used
   */
  public CompletableFuture<ZkAclStore> open() {
    lane.execute(() -> {
      int timeoutMs = connect.connectionTimeoutMs();
      ScheduledTaskHandle _ =
          lane.schedule(timeoutMs, () -> fail("no session within " + timeoutMs + " ms"));
      createChroot();
    });
    return ready.thenCompose(connected -> store.loadAndWatch()).thenApply(loaded -> onLoaded());
  }

  /**
   * Logs the result of loading the ACLs. If there are none, it logs a warning, because the cause
   * may be a mistyped chroot, which is created automatically and is therefore empty.
   */
  private ZkAclStore onLoaded() {
    int resources = store.snapshot().acls().size();
    if (resources == 0) {
      log.warn(
          "The authorizer found no Kafka ACLs in ZooKeeper. If you expect ACLs, check the hosts and"
              + " chroot in authorizer.zookeeper.url address={}",
          address);
    } else {
      log.info("Loaded Kafka ACLs from ZooKeeper address={} resourceCount={}", address, resources);
    }
    return store;
  }

  private void createChroot() {
    znodes.createChroot(error -> {
      if (error == KeeperError.OK) {
        // Issue a read to confirm that the ZooKeeper session works. Without a chroot to create,
        // this is the session's first request.
        znodes.exists(
            AclChangeNotificationZnode.LITERAL_PARENT, false, read -> ready.complete(null));
      } else {
        fail("cannot create the chroot: " + error);
      }
    });
  }

  private void fail(String reason) {
    ready.completeExceptionally(
        new BrokerClusterJoinException(
            "Cannot load ACLs from ZooKeeper at "
                + address
                + " ("
                + reason
                + "). Check the authorizer.zookeeper.* keys and that this ZooKeeper is running"));
  }

  @Override
  public void close() {
    lane.execute(() -> {
      closed = true;
      znodes.close();
    });
    zk.close();
    state.close();
  }

  private final class SessionEventHandler implements ZkSessionEventListener {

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
