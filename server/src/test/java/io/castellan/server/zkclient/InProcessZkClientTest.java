package io.castellan.server.zkclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zk.ZooKeeperServer;
import io.castellan.testing.FreePorts;
import io.castellan.zk.protocol.EventType;
import io.castellan.zk.protocol.KeeperError;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the client against a server in the same process, where both ends share one event loop. */
class InProcessZkClientTest implements ZkSessionEventListener {
  /**
   * A session timeout so long that no ping is sent during the test. A ping would flush the
   * connection, and so hide a request that the client failed to flush.
   */
  private static final int SESSION_TIMEOUT_MS = 600_000;

  @TempDir Path dir;

  @Test
  void completesAllRequestsWhenMoreAreQueuedThanInFlightLimit() throws Exception {
    Map<String, String> zooCfg =
        Map.of(
            "dataDir", dir.toString(),
            "clientPort", String.valueOf(FreePorts.free()),
            "clientPortAddress", "127.0.0.1",
            "maxSessionTimeout", String.valueOf(SESSION_TIMEOUT_MS));
    ZkClientSettings settings = new ZkClientSettings("", SESSION_TIMEOUT_MS);
    int requests = 5 * settings.maxInFlight();
    BlockingQueue<KeeperError> results = new LinkedBlockingQueue<>();
    try (NettyTransport transport = NettyTransport.open("test", 1);
        ZooKeeperServer server =
            ZooKeeperServer.start(
                ZooCfg.of(zooCfg, Map.of()), transport, Clock.SYSTEM, (lane, e) -> {});
        ZkClient client =
            ZkClient.start(
                ZkClientConnectionConfig.inProcess(server.localEventLoops(), server.localAddress()),
                settings,
                Runnable::run,
                this)) {
      for (int round = 0; round < 10; round++) {
        // Submit the requests from the client's event loop, so that all of them are queued before
        // the first is sent.
        server
            .localEventLoops()
            .execute(() -> {
              for (int i = 0; i < requests; i++) {
                client.getData("/", false, result -> results.add(result.error()));
              }
            });
        for (int i = 0; i < requests; i++) {
          KeeperError result = results.poll(20, TimeUnit.SECONDS);

          assertNotNull(result, "no response to request " + i + " of round " + round);
          assertEquals(KeeperError.OK, result);
        }
      }
    }
  }

  @Override
  public void onConnected(ZkSessionCredentials session) {}

  @Override
  public void onDisconnected() {}

  @Override
  public void onExpired() {}

  @Override
  public void onAuthFailed() {}

  @Override
  public void onEvent(EventType type, String path) {}
}
