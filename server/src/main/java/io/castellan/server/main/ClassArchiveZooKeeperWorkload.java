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
import java.util.stream.IntStream;

/** The ZooKeeper requests of the {@link ClassArchive} training run. */
final class ClassArchiveZooKeeperWorkload implements ZkSessionEventListener {
  private static final int TIMEOUT_MS = 30_000;

  /** How many znodes are written at a time, so that their transactions share an fsync. */
  private static final int PIPELINED_ZNODES = 100;

  private final CompletableFuture<ZkSessionCredentials> connected = new CompletableFuture<>();
  private final List<CompletableFuture<? extends ZkOperationResult<?>>> pending = new ArrayList<>();

  private ClassArchiveZooKeeperWorkload() {}

  /**
   * Sends a health check, and then creates, reads, updates and deletes the given number of znodes.
   */
  static void run(
      NettyTransport transport, String host, int port, int znodes, ClassArchiveLogin login)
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
                .withMaxInFlight(PIPELINED_ZNODES)
                .withLogin(
                    ZkClientSaslLoginLoader.digestMd5(ClassArchiveLogin.USER, login.password())),
            callbacks,
            load)) {
      load.connected.orTimeout(TIMEOUT_MS, MILLISECONDS).join();
      for (int first = 0; first < znodes; first += PIPELINED_ZNODES) {
        load.useZnodes(
            client,
            IntStream.range(first, Math.min(znodes, first + PIPELINED_ZNODES))
                .mapToObj(i -> "/training-" + i)
                .toList());
      }
    }
  }

  /**
   * Creates, reads, updates and deletes the znodes. All requests of one type are sent together,
   * because ZooKeeper makes a read wait for the writes before it.
   */
  private void useZnodes(ZkClient client, List<String> paths) {
    byte[] data = new byte[100];
    paths.forEach(path -> client.create(path, data, Acl.OPEN, CreateMode.PERSISTENT, callback()));
    paths.forEach(path -> client.exists(path, true, callback()));
    paths.forEach(path -> client.getData(path, false, callback()));
    paths.forEach(path -> client.getChildren(path, false, callback()));
    paths.forEach(path -> client.setData(path, data, -1, callback()));
    paths.forEach(path -> client.delete(path, -1, callback()));
    // Throws if an operation has failed.
    pending.forEach(result -> result.orTimeout(TIMEOUT_MS, MILLISECONDS).join().get());
    pending.clear();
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
