package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.ServerSocketListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the startup order: bind the ports, open the data files, then serve clients. */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class ZkClientPortListenerTest {
  private static final byte[] TXN_LOG_HEADER = {
    'Z', 'K', 'L', 'G', 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0
  };

  /**
   * If the client port is in use, the previous server may still be shutting down and writing to the
   * transaction log. The new server must therefore not modify that log.
   */
  @Test
  void startupThatFailsToBindClientPortLeavesTxnLogUnchanged(@TempDir Path directory)
      throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        ZooKeeper client = server.client()) {
      client.create("/a", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    }
    Path emptyLog = directory.resolve("version-2/log.100");
    Files.write(emptyLog, TXN_LOG_HEADER);
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Map<String, String> samePort = Map.of("clientPort", "" + other.getLocalPort());
      IOException error =
          assertThrows(IOException.class, () -> TestZkServer.start(directory, samePort));
      assertTrue(
          String.valueOf(error.getMessage())
              .startsWith("Cannot listen on 127.0.0.1:" + other.getLocalPort()),
          error.getMessage());
    }
    assertArrayEquals(TXN_LOG_HEADER, Files.readAllBytes(emptyLog));
    TestZkServer.start(directory).close();
    assertFalse(
        Files.exists(emptyLog),
        "a successful start should remove the empty log, or this test proves nothing");
  }

  /**
   * Closing the connection makes a client try the next server instead of waiting for this one to
   * replay a large transaction log.
   */
  @Test
  void closesClientConnectionsThatArriveBeforeServerIsReady() throws Exception {
    ZkClientPortConfig ports =
        new ZkClientPortConfig(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), null, null, null);
    try (NettyTransport transport = NettyTransport.open("test-io", 1);
        ZkClientPortListener listener =
            ZkClientPortListener.bind(
                transport, ports, ServerSocketListener.SocketOptions.DEFAULT, 1 << 20);
        Socket client =
            new Socket(InetAddress.getLoopbackAddress(), listener.address().getPort())) {
      client.setSoTimeout(60_000);
      assertEquals(-1, client.getInputStream().read());
    }
  }
}
