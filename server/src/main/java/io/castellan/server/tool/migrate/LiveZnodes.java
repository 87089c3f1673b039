package io.castellan.server.tool.migrate;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafka.zk.data.BrokerZnode;
import io.castellan.server.kafka.zk.store.BrokerZnodeAclPolicy;
import io.castellan.server.lane.Clock;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.MultiplexedZooKeeperPort;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zk.ZooKeeperServer;
import io.castellan.server.zkclient.BlockingZkCalls;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSaslLoginLoader;
import io.castellan.server.zkclient.ZkClientSettings;
import io.castellan.server.zkclient.ZkSessionEventListener;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.message.GetChildren;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.SetData;
import io.castellan.zk.protocol.message.Sync;
import io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The znodes of a running ZooKeeper, through a session with the broker's TLS and SASL settings.
 * Unlike a broker, it skips nothing: any error stops the conversion.
 */
final class LiveZnodes implements Znodes, AutoCloseable {

  private static final int MAX_RESPONSE_BYTES = 64 << 20;
  private static final int MAX_WAIT_MS = 60_000;

  private final ZkClient zk;
  private final String address;
  private final BlockingZkCalls calls;
  private final BrokerZnodeAclPolicy acls;

  private LiveZnodes(
      ZkClientConnectionConfig servers,
      ZkClientSettings settings,
      int timeoutMs,
      boolean setsAcls) {
    this.address = servers.description() + settings.chroot();
    this.calls = new BlockingZkCalls(timeoutMs, this::failure);
    this.acls = new BrokerZnodeAclPolicy(setsAcls);
    this.zk =
        ZkClient.start(
            servers,
            settings.withMaxReceivedBytes(MAX_RESPONSE_BYTES),
            Runnable::run,
            ZkSessionEventListener.IGNORE);
  }

  /** Runs a standalone server without ports on a data directory, and opens a session with it. */
  static LiveZnodes serve(Path dataDir, Closer resources) throws IOException {
    MultiplexedZooKeeperPort noPort =
        new MultiplexedZooKeeperPort() {
          @Override
          public void serve(Protocol protocol, ChannelHandler initializer) {}

          @Override
          public ChannelSecurityInitializer connecting(Protocol protocol) {
            return ChannelSecurityInitializer.NONE;
          }
        };
    ZooCfg config =
        ZooCfg.of(
            Map.of("dataDir", dataDir.toString(), "clientPort", "0", "admin.enableServer", "false"),
            Map.of());
    NettyTransport transport = resources.add(NettyTransport.open("migrate", 1));
    // A failure of the server fails the operations of its client.
    ZooKeeperServer server =
        resources.add(
            ZooKeeperServer.start(config, transport, noPort, Clock.SYSTEM, (lane, failure) -> {}));
    return resources.add(
        new LiveZnodes(
            ZkClientConnectionConfig.inProcess(server.localEventLoops(), server.localAddress()),
            new ZkClientSettings("", MAX_WAIT_MS),
            MAX_WAIT_MS,
            false));
  }

  /** Opens a session, and waits until its server has caught up with the ensemble's leader. */
  static LiveZnodes connect(ZooKeeperConnect connect, Closer resources) {
    ZkClientConnectionConfig servers =
        BlockingZkCalls.servers(connect, resources.add(NettyTransport.open("migrate", 1)));
    ZkClientSettings settings =
        new ZkClientSettings(connect.chroot(), connect.sessionTimeoutMs())
            .withMaxInFlight(connect.maxInFlight())
            .withLogin(ZkClientSaslLoginLoader.find());
    int timeoutMs = Math.min(connect.connectionTimeoutMs(), MAX_WAIT_MS);
    LiveZnodes znodes =
        resources.add(new LiveZnodes(servers, settings, timeoutMs, connect.setsAcls()));
    znodes.calls.<Sync.Response>call(List.of("/"), (path, done) -> znodes.zk.sync(path, done));
    return znodes;
  }

  @Override
  public Map<String, GetData.Response> readAll(Collection<String> paths) {
    return calls.call(paths, (path, done) -> zk.getData(path, false, done));
  }

  @Override
  public List<String> children(String parent) {
    Map<String, GetChildren.Response> found =
        calls.call(List.of(parent), (path, done) -> zk.getChildren(path, false, done));
    return found.values().stream().flatMap(list -> list.children().stream()).sorted().toList();
  }

  /** Returns the zxid at which the last broker left. */
  @Override
  public long lastZxid() {
    GetData.Response brokers = read(BrokerZnode.PARENT);
    return brokers == null ? 0 : brokers.stat().pzxid();
  }

  /** Gives znodes this data, and creates them and their ancestors if necessary. */
  void write(Map<String, byte[]> data) {
    // Sorted, so that parents come first.
    Set<String> missing = new TreeSet<>();
    for (String path : data.keySet()) {
      for (int end = path.length(); end > 0; end = path.lastIndexOf('/', end - 1)) {
        missing.add(path.substring(0, end));
      }
    }
    Map<String, GetData.Response> stored = readAll(missing);
    missing.removeAll(stored.keySet());
    stored
        .entrySet()
        .removeIf(znode ->
            !data.containsKey(znode.getKey())
                || Arrays.equals(znode.getValue().data(), data.get(znode.getKey())));
    calls.<Create.Response>call(
        missing,
        (path, done) ->
            zk.create(path, data.get(path), acls.aclFor(path), CreateMode.PERSISTENT, done));
    calls.<SetData.Response>call(
        stored.keySet(), (path, done) -> zk.setData(path, data.get(path), -1, done));
  }

  /** Deletes znodes with their descendants. */
  void delete(Collection<String> paths) {
    for (String parent : paths) {
      delete(children(parent).stream().map(name -> parent + "/" + name).toList());
    }
    calls.<Delete.Response>call(paths, (path, done) -> zk.delete(path, -1, done));
  }

  /** Creates an ephemeral znode. Fails if another session has done so. */
  void lock(String lock) {
    calls.<Create.Response>call(
        List.of(lock),
        (path, done) -> zk.create(path, null, acls.aclFor(path), CreateMode.EPHEMERAL, done));
  }

  private MigrationException failure(String path, KeeperError error) {
    return switch (error) {
      case NO_AUTH, AUTH_FAILED ->
          new MigrationException(
              "ZooKeeper at %s denies access to %s (%s). Name the broker's JAAS file in KAFKA_OPTS",
              address, path, error);
      case NODE_EXISTS ->
          new MigrationException(
              "Another process has created %s in ZooKeeper at %s. Run this again when it has finished",
              path, address);
      case CONNECTION_LOSS ->
          new MigrationException(
              "ZooKeeper at %s does not respond. Start it, and leave the brokers stopped", address);
      default -> new MigrationException("ZooKeeper at %s returned %s for %s", address, error, path);
    };
  }

  @Override
  public void close() {
    zk.close();
  }
}
