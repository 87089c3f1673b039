package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.AddWatch;
import io.castellan.zk.protocol.message.Auth;
import io.castellan.zk.protocol.message.Check;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Exists;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.Sasl;
import io.castellan.zk.protocol.message.SetData;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalIoHandler;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that clients that send malformed frames, disconnect early, stop reading or open many
 * connections do not affect other clients.
 */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class ZkMisbehavingClientTest {
  @TempDir Path directory;

  @Test
  void invalidFrameLengthClosesConnection() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory)) {
      for (int length : new int[] {-1, Integer.MIN_VALUE, Integer.MAX_VALUE, 0x100000}) {
        try (RawZkClient client = server.rawClient()) {
          client.sendBytes(ByteBuffer.allocate(4).putInt(length).array());
          assertEquals(0, client.receiveAll().length, () -> "length " + length);
        }
      }
      assertStillServing(server);
    }
  }

  @Test
  void survivesTruncatedOrCorruptConnectRequests() throws Exception {
    long seed = 20261121;
    Random random = new Random(seed);
    byte[] connectFrame =
        HexFormat.of()
            .parseHex(
                "0000002d"
                    + "00".repeat(12)
                    + "00007530"
                    + "00".repeat(8)
                    + "00000010"
                    + "00".repeat(17));
    try (TestZkServer server = TestZkServer.start(directory)) {
      for (int i = 0; i < 60; i++) {
        byte[] bytes = Arrays.copyOf(connectFrame, random.nextInt(connectFrame.length));
        if (bytes.length > 4 && random.nextBoolean()) {
          bytes[4 + random.nextInt(bytes.length - 4)] = (byte) random.nextInt();
          bytes[3] = (byte) (bytes.length - 4);
        }
        try (RawZkClient client = server.rawClient()) {
          client.sendBytes(bytes);
          client.shutdownOutput();
          client.awaitClose();
        }
      }
      assertStillServing(server);
    } catch (Exception e) {
      throw new AssertionError("seed " + seed, e);
    }
  }

  @Test
  void unknownOpcodeReturnsUnimplementedAndClosesConnection() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory)) {
      try (RawZkClient client = connect(server)) {
        client.send(writer -> {
          writer.writeInt(7);
          writer.writeInt(4711);
        });
        RawZkClient.Frame response = client.receive();
        assertEquals(7, response.header().xid());
        assertEquals(-6, response.header().err());
        assertEquals(0, client.receiveAll().length);
      }
      try (RawZkClient client = connect(server)) {
        // A check operation outside a multi is rejected, because it could corrupt the leader's
        // outstanding changes (ZOOKEEPER-4858).
        client.send(1, OpCode.CHECK, new Check.Request("/", 0)::write);
        assertEquals(-6, client.receive().header().err());
        assertEquals(0, client.receiveAll().length);
      }
    }
  }

  @Test
  void malformedRequestReturnsMarshallingErrorAndConnectionStaysOpen() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        RawZkClient client = connect(server)) {
      client.send(1, OpCode.GET_DATA, writer -> writer.writeInt(Integer.MAX_VALUE));
      assertEquals(-5, client.receive().header().err());
      client.send(2, OpCode.GET_DATA, new GetData.Request("/", false)::write);
      assertEquals(0, client.receive().header().err());
    }
  }

  @Test
  void pipelinedRequestsGetResponsesInOrder() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        RawZkClient client = connect(server)) {
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      all.writeBytes(frame(1, OpCode.CREATE, new Create.Request("/o", null, Acl.OPEN, 0)::write));
      int xid = 1;
      for (int version = 0; version < 200; version++) {
        byte[] data = ByteBuffer.allocate(4).putInt(version + 1).array();
        all.writeBytes(
            frame(++xid, OpCode.SET_DATA, new SetData.Request("/o", data, version)::write));
        all.writeBytes(frame(++xid, OpCode.GET_DATA, new GetData.Request("/o", false)::write));
      }
      client.sendBytes(all.toByteArray());
      assertEquals(1, client.receive().header().xid());
      for (int version = 0; version < 200; version++) {
        RawZkClient.Frame set = client.receive();
        assertEquals(2 + 2 * version, set.header().xid());
        assertEquals(0, set.header().err());
        RawZkClient.Frame get = client.receive();
        assertEquals(3 + 2 * version, get.header().xid());
        byte[] data = GetData.Response.read(get.body()).data();
        assertEquals(version + 1, ByteBuffer.wrap(data == null ? new byte[4] : data).getInt());
      }
    }
  }

  @Test
  @Tag("slow")
  void disconnectsClientThatDoesNotReadWatchEvents() throws Exception {
    String path = "/" + "n".repeat(60_000);
    int events = 1500;
    // Use a long session timeout, so that the connection is closed for unread events and not
    // because the session expired.
    int sessionTimeoutMs = 600_000;
    Map<String, String> config = Map.of("maxSessionTimeout", Integer.toString(sessionTimeoutMs));
    try (TestZkServer server = TestZkServer.start(directory, config);
        RawZkClient nonReading = server.rawClient();
        RawZkClient writer = connect(server)) {
      nonReading.connect(0, new byte[16], sessionTimeoutMs);
      nonReading.send(1, OpCode.ADD_WATCH, new AddWatch.Request(path, 0)::write);
      assertEquals(0, nonReading.receive().header().err());
      writer.send(1, OpCode.CREATE, new Create.Request(path, null, Acl.OPEN, 0)::write);
      assertEquals(0, writer.receive().header().err());
      // Each watch event is 60 kB, so about 560 events reach the 32 MiB limit on unread output.
      // Send more than that, because the socket buffers absorb some.
      for (int i = 0; i < events; i++) {
        writer.send(2 + i, OpCode.SET_DATA, new SetData.Request(path, null, -1)::write);
        assertEquals(0, writer.receive().header().err());
      }
      IOException closed =
          assertThrows(
              IOException.class,
              () -> {
                for (int i = 0; i < events; i++) {
                  nonReading.receiveFrame();
                }
              });
      assertTrue(
          closed instanceof EOFException || closed instanceof SocketException, closed::toString);
      assertStillServing(server);
    }
  }

  @Test
  void disconnectsClientThatExceedsLargeRequestMaxBytes() throws Exception {
    Map<String, String> limits =
        Map.of("largeRequestThreshold", "1000", "largeRequestMaxBytes", "5000");
    try (TestZkServer server = TestZkServer.start(directory, limits)) {
      try (RawZkClient client = server.rawClient()) {
        client.connect(0, new byte[16], 10_000);
        for (int xid = 1; xid <= 20; xid++) {
          // These requests stay within largeRequestMaxBytes, because only one of them is in flight
          // at a time.
          client.send(xid, OpCode.SET_DATA, new SetData.Request("/", new byte[2000], -1)::write);
          assertEquals(0, client.receive().header().err());
        }
        client.send(21, OpCode.SET_DATA, new SetData.Request("/", new byte[6000], -1)::write);
        assertThrows(IOException.class, client::receive);
        client.awaitClose();
      }
      for (int i = 0; i < 3; i++) {
        // SASL requests take a different code path from other requests. Check that their bytes no
        // longer count toward largeRequestMaxBytes once they are finished.
        try (RawZkClient client = server.rawClient()) {
          client.connect(0, new byte[16], 10_000);
          client.send(1, OpCode.SASL, new Sasl.Request(new byte[2000])::write);
          assertEquals(1, client.receive().header().xid());
        }
      }
      try (RawZkClient client = server.rawClient()) {
        client.connect(0, new byte[16], 10_000);
        client.send(1, OpCode.SET_DATA, new SetData.Request("/", new byte[4000], -1)::write);
        assertEquals(
            0,
            client.receive().header().err(),
            "rejected requests no longer count toward the limit");
      }
    }
  }

  @Test
  void clientThatPipelinesLargeReadsReceivesAllResponsesWithoutBeingDisconnected()
      throws Exception {
    int times = 60;
    byte[] data = new byte[900_000];
    try (TestZkServer server = TestZkServer.start(directory);
        RawZkClient client = connect(server)) {
      client.send(1, OpCode.CREATE, new Create.Request("/large", data, Acl.OPEN, 0)::write);
      assertEquals(0, client.receive().header().err());
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      for (int i = 0; i < times; i++) {
        all.writeBytes(frame(2 + i, OpCode.GET_DATA, new GetData.Request("/large", false)::write));
      }
      client.sendBytes(all.toByteArray());
      for (int i = 0; i < times; i++) {
        RawZkClient.Frame response = client.receive();
        assertEquals(2 + i, response.header().xid());
        assertEquals(data.length, response.body().readInt("data length"));
      }
    }
  }

  @Test
  void pipelinedWriteRunsWithIdentityFromPrecedingAuthRequest() throws Exception {
    byte[] credentials = "bob:secret".getBytes(StandardCharsets.UTF_8);
    try (TestZkServer server = TestZkServer.start(directory);
        RawZkClient client = connect(server)) {
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      all.writeBytes(frame(1, OpCode.CREATE, new Create.Request("/a", null, Acl.OPEN, 0)::write));
      all.writeBytes(frame(-4, OpCode.AUTH, new Auth.Request(0, "digest", credentials)::write));
      all.writeBytes(
          frame(2, OpCode.CREATE, new Create.Request("/b", null, Acl.CREATOR_ALL, 0)::write));
      client.sendBytes(all.toByteArray());
      for (int xid : new int[] {1, -4, 2}) {
        RawZkClient.Frame response = client.receive();
        assertEquals(xid, response.header().xid());
        assertEquals(0, response.header().err(), () -> "xid " + xid);
      }
    }
  }

  @Test
  void enforcesMaxClientCnxns() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory, Map.of("maxClientCnxns", "3"))) {
      List<RawZkClient> clients = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        clients.add(connect(server));
      }
      try (RawZkClient fourth = server.rawClient()) {
        assertThrows(
            IOException.class,
            () -> {
              fourth.connect(0, new byte[16], 10_000);
              fourth.receive();
            });
      }
      clients.remove(0).close();
      Await.until(
          "a free connection slot",
          Duration.ofSeconds(10),
          () -> {
            try (RawZkClient retry = server.rawClient()) {
              retry.connect(0, new byte[16], 10_000);
              return true;
            }
          });
      for (RawZkClient client : clients) {
        client.close();
      }
    }
  }

  @Test
  void closesConnectionThatSendsNoConnectRequest() throws Exception {
    try (TestZkServer server =
            TestZkServer.start(directory, Map.of("nio.sessionlessCnxnTimeout", "200"));
        RawZkClient silent = server.rawClient()) {
      assertEquals(0, silent.receiveAll().length);
    }
  }

  @Test
  void acceptsInProcessClientOverLocalTransport() throws Exception {
    byte[] connectFrame =
        RawZkClient.frameOf(new Connect.Request(0, 0, 10_000, 0, new byte[16], false)::write);
    var loops = new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
    try (TestZkServer server = TestZkServer.start(directory)) {
      CompletableFuture<Integer> responseLength = new CompletableFuture<>();
      var channel =
          new Bootstrap()
              .group(loops)
              .channel(LocalChannel.class)
              .handler(
                  new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelRead(ChannelHandlerContext context, Object message) {
                      responseLength.complete(((ByteBuf) message).getInt(0));
                      ReferenceCountUtil.release(message);
                    }
                  })
              .connect(server.localAddress())
              .sync()
              .channel();
      channel.writeAndFlush(Unpooled.wrappedBuffer(connectFrame));
      assertEquals(37, responseLength.get(10, TimeUnit.SECONDS));
      channel.close().sync();
    } finally {
      loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }
  }

  @Test
  void notifiesEveryClientWatchingSameZnode() throws Exception {
    int count = 300;
    // Use a long session timeout, because the first client stays idle until all the others have
    // connected.
    int sessionTimeoutMs = 60_000;
    Map<String, String> config = Map.of("maxSessionTimeout", Integer.toString(sessionTimeoutMs));
    try (TestZkServer server = TestZkServer.start(directory, config);
        ZooKeeper writer = server.client()) {
      List<RawZkClient> watchers = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        RawZkClient watcher = server.rawClient();
        watcher.connect(0, new byte[16], sessionTimeoutMs);
        watcher.send(1, OpCode.EXISTS, new Exists.Request("/many", true)::write);
        assertEquals(-101, watcher.receive().header().err());
        watchers.add(watcher);
      }
      writer.create("/many", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      for (RawZkClient watcher : watchers) {
        assertEquals("1 /many", watcher.receive().event());
        watcher.close();
      }
    }
  }

  private static RawZkClient connect(TestZkServer server) throws IOException {
    RawZkClient client = server.rawClient();
    client.connect(0, new byte[16], 10_000);
    return client;
  }

  private static byte[] frame(int xid, OpCode op, Consumer<JuteWriter> body) {
    return RawZkClient.frameOf(writer -> {
      writer.writeInt(xid);
      writer.writeInt(op.code());
      body.accept(writer);
    });
  }

  private static void assertStillServing(TestZkServer server) throws Exception {
    try (ZooKeeper client = server.client()) {
      client.getData("/", false, null);
    }
  }
}
