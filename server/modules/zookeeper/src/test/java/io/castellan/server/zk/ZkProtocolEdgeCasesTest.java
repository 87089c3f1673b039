package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.ClientIdentity;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.RequestHeader;
import io.castellan.zk.protocol.message.WhoAmI;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests clients that follow the protocol in unusual ways. */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class ZkProtocolEdgeCasesTest {
  private static final int PINGS = 20_000;
  private static final int IDLE_CONNECTIONS = 5000;

  @TempDir Path directory;

  @Test
  void acceptsRequestsSentOneByteAtATime() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        RawZkClient client = server.rawClient()) {
      byte[] connect =
          RawZkClient.frameOf(new Connect.Request(0, 0, 10_000, 0, new byte[16], false)::write);
      byte[] get = getDataFrame(1);
      for (byte[] frame : new byte[][] {connect, get}) {
        for (byte frameByte : frame) {
          client.sendBytes(new byte[] {frameByte});
        }
      }
      client.receiveFrame();
      assertEquals(1, client.receive().header().xid());
    }
  }

  @Test
  void connectResponseOmitsReadOnlyFlagWhenRequestOmitsIt() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory)) {
      try (RawZkClient legacy = server.rawClient()) {
        legacy.send(new Connect.Request(0, 0, 10_000, 0, new byte[16], null)::write);
        assertEquals(36, legacy.receiveFrame().readableBytes());
      }
      try (RawZkClient modern = server.rawClient()) {
        modern.send(new Connect.Request(0, 0, 10_000, 0, new byte[16], true)::write);
        var response = modern.receiveFrame();
        assertEquals(37, response.readableBytes());
        assertEquals(0, response.getByte(36), "this server is not read-only");
      }
    }
  }

  @Test
  void respondsToEveryPingInFlood() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        RawZkClient client = connect(server);
        RawZkClient other = connect(server)) {
      byte[] ping = RawZkClient.frameOf(new RequestHeader(-2, OpCode.PING.code())::write);
      ByteArrayOutputStream flood = new ByteArrayOutputStream();
      for (int i = 0; i < PINGS; i++) {
        flood.writeBytes(ping);
      }
      Thread sender = new Thread(() -> send(client, flood.toByteArray()));
      sender.start();
      other.sendBytes(getDataFrame(1));
      assertEquals(0, other.receive().header().err());
      for (int i = 0; i < PINGS; i++) {
        assertEquals(-2, client.receive().header().xid());
      }
      sender.join();
    }
  }

  @Test
  void closesHalfClosedConnectionsAndKeepsServing() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory)) {
      for (int i = 0; i < 20; i++) {
        try (RawZkClient client = connect(server)) {
          client.sendBytes(getDataFrame(1));
          client.shutdownOutput();
          client.awaitClose();
        }
      }
      try (RawZkClient next = connect(server)) {
        next.sendBytes(getDataFrame(1));
        assertEquals(0, next.receive().header().err());
      }
    }
  }

  private static InetAddress ipv6Loopback() throws UnknownHostException {
    byte[] address = new byte[16];
    address[15] = 1;
    return InetAddress.getByAddress(address);
  }

  @Test
  void acceptsIpv6Client() throws Exception {
    assumeTrue(hasIpv6(), "no IPv6 loopback on this machine");
    try (TestZkServer server = TestZkServer.start(directory, Map.of("clientPortAddress", "::1"));
        Socket socket = new Socket(ipv6Loopback(), server.port())) {
      socket.setSoTimeout(10_000);
      DataInputStream in = new DataInputStream(socket.getInputStream());
      socket
          .getOutputStream()
          .write(
              RawZkClient.frameOf(
                  new Connect.Request(0, 0, 10_000, 0, new byte[16], false)::write));
      in.readNBytes(in.readInt());
      socket
          .getOutputStream()
          .write(RawZkClient.frameOf(new RequestHeader(1, OpCode.WHO_AM_I.code())::write));
      byte[] response = in.readNBytes(in.readInt());
      var reader =
          new io.castellan.zk.protocol.jute.JuteReader(
              io.netty.buffer.Unpooled.wrappedBuffer(response, 16, response.length - 16));
      assertEquals(
          List.of(new ClientIdentity("ip", "0:0:0:0:0:0:0:1")),
          WhoAmI.Response.read(reader).identities());
    }
  }

  @Test
  @Tag("slow")
  void reconnectingClientWithManyWatchesReceivesEveryMissedEvent() throws Exception {
    // The client re-registers its watches in several requests of at most 128 KiB (ZOOKEEPER-706).
    int count = 1500;
    String root = "/" + "long".repeat(40);
    TestZkServer.EventRecorder events = new TestZkServer.EventRecorder();
    try (TestZkServer server = TestZkServer.start(directory);
        ZooKeeper writer = server.client();
        ZooKeeper watcher = server.client(events)) {
      writer.create(root, null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      Set<String> expected = new TreeSet<>();
      for (int i = 0; i < count; i++) {
        String path = root + "/n" + i;
        watcher.exists(
            // The synchronous exists() call below returns only after these asynchronous calls have
            // completed.
            path, true, (code, name, context, stat) -> {}, null);
        expected.add("NodeCreated " + path);
      }
      watcher.exists(root, false);
      watcher.getTestable().closeSocket();
      for (int i = 0; i < count; i++) {
        writer.create(
            root + "/n" + i,
            null,
            ZooDefs.Ids.OPEN_ACL_UNSAFE,
            CreateMode.PERSISTENT,
            (code, path, context, name) -> {},
            null);
      }
      Set<String> received = new TreeSet<>();
      while (received.size() < count) {
        String event = events.next();
        assertTrue(received.add(event), event);
      }
      assertEquals(expected, received);
    }
  }

  @Test
  void chrootClientSeesOnlyItsSubtree() throws Exception {
    TestZkServer.EventRecorder events = new TestZkServer.EventRecorder();
    try (TestZkServer server = TestZkServer.start(directory);
        ZooKeeper rootClient = server.client()) {
      rootClient.create("/app", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      try (ZooKeeper chrootClient =
          new ZooKeeper("127.0.0.1:" + server.port() + "/app", 10_000, events)) {
        events.awaitConnected();
        chrootClient.exists("/x", true);
        rootClient.create("/app/x", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        assertEquals("NodeCreated /x", events.next());
        assertEquals(List.of("x"), chrootClient.getChildren("/", false));
      }
    }
  }

  @Test
  void idleConnectionsDoNotSlowDownOtherClients() throws Exception {
    assumeTrue(
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            && unix.getMaxFileDescriptorCount() - unix.getOpenFileDescriptorCount()
                > 2 * IDLE_CONNECTIONS + 200,
        "not enough file descriptors for " + IDLE_CONNECTIONS + " connections in one process");
    List<SocketChannel> idle = new ArrayList<>();
    try (TestZkServer server =
        TestZkServer.start(directory, Map.of("maxSessionTimeout", "60000"))) {
      ByteBuffer connect =
          ByteBuffer.wrap(
              RawZkClient.frameOf(
                  new Connect.Request(0, 0, 60_000, 0, new byte[16], false)::write));
      InetSocketAddress address =
          new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
      for (int i = 0; i < IDLE_CONNECTIONS; i++) {
        SocketChannel channel = SocketChannel.open(address);
        idle.add(channel);
        channel.write(connect.duplicate());
      }
      for (SocketChannel channel : idle) {
        ByteBuffer response = ByteBuffer.allocate(41);
        while (response.hasRemaining() && channel.read(response) >= 0) {
          // read the whole connect response
        }
        assertTrue(response.getInt(8) > 0, "the negotiated session timeout is positive");
      }
      try (RawZkClient client = connect(server)) {
        long startNanos = System.nanoTime();
        for (int xid = 1; xid <= 100; xid++) {
          client.sendBytes(getDataFrame(xid));
          assertEquals(0, client.receive().header().err());
        }
        long ms = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        assertTrue(
            ms < 5000,
            () -> "100 reads with " + IDLE_CONNECTIONS + " idle connections took " + ms + " ms");
      }
    } finally {
      for (SocketChannel channel : idle) {
        channel.close();
      }
    }
  }

  private static RawZkClient connect(TestZkServer server) throws IOException {
    RawZkClient client = server.rawClient();
    client.connect(0, new byte[16], 10_000);
    return client;
  }

  private static byte[] getDataFrame(int xid) {
    return RawZkClient.frameOf(writer -> {
      new RequestHeader(xid, OpCode.GET_DATA.code()).write(writer);
      new GetData.Request("/", false).write(writer);
    });
  }

  private static void send(RawZkClient client, byte[] bytes) {
    try {
      client.sendBytes(bytes);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean hasIpv6() throws IOException {
    return NetworkInterface.networkInterfaces()
        .flatMap(NetworkInterface::inetAddresses)
        .anyMatch(address -> address instanceof Inet6Address && address.isLoopbackAddress());
  }
}
