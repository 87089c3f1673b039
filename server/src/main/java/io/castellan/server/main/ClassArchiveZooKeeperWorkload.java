package io.castellan.server.main;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.castellan.server.net.NettyTransport;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSaslLoginLoader;
import io.castellan.server.zkclient.ZkClientSettings;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.server.zkclient.ZkSessionCredentials;
import io.castellan.server.zkclient.ZkSessionEventListener;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.data.Acl;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** The ZooKeeper requests of the {@link ClassArchive} training run. */
final class ClassArchiveZooKeeperWorkload implements ZkSessionEventListener {
  private static final int TIMEOUT_MS = 30_000;
  private static final String PATH = "/training";

  private final CompletableFuture<ZkSessionCredentials> connected = new CompletableFuture<>();
  private final List<CompletableFuture<? extends ZkOperationResult<?>>> pending = new ArrayList<>();

  private ClassArchiveZooKeeperWorkload() {}

  /** Sends a health check, and then creates, reads, updates and deletes a znode. */
  static void run(NettyTransport transport, String host, int port, ClassArchiveLogin login)
      throws IOException {
    try (Socket socket = new Socket(host, port)) {
      socket.setSoTimeout(TIMEOUT_MS);
      socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
      socket.getInputStream().readAllBytes();
    }
    ClassArchiveZooKeeperWorkload load = new ClassArchiveZooKeeperWorkload();
    Executor callbacks = transport.eventLoops().next();
    try (ZkClient client =
        ZkClient.start(
            ZkClientConnectionConfig.tcp(transport, List.of(new InetSocketAddress(host, port))),
            new ZkClientSettings("", TIMEOUT_MS)
                .withLogin(
                    ZkClientSaslLoginLoader.digestMd5(ClassArchiveLogin.USER, login.password())),
            callbacks,
            load)) {
      load.connected.orTimeout(TIMEOUT_MS, MILLISECONDS).join();
      load.useZnode(client);
    }
  }

  private void useZnode(ZkClient client) {
    byte[] data = new byte[100];
    client.create(PATH, data, Acl.OPEN, CreateMode.PERSISTENT, callback());
    client.exists(PATH, true, callback());
    client.getData(PATH, false, callback());
    client.getChildren(PATH, false, callback());
    client.setData(PATH, data, -1, callback());
    client.delete(PATH, -1, callback());
    // Throws if an operation has failed.
    pending.forEach(result -> result.orTimeout(TIMEOUT_MS, MILLISECONDS).join().get());
  }

  private <T> Consumer<ZkOperationResult<T>> callback() {
    CompletableFuture<ZkOperationResult<T>> result = new CompletableFuture<>();
    pending.add(result);
    return result::complete;
  }

  @Override
  public void onConnected(ZkSessionCredentials session) {
    connected.complete(session);
  }
}
