package io.castellan.server.kafka.zk.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.txn.core.ProducerIdBlock;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests producer ID allocation against a scripted controller socket. */
class RpcProducerIdAllocatorTest {
  private static final ProducerIdBlock FROM_ZOOKEEPER = new ProducerIdBlock(0, 999);

  private final NettyTransport transport = NettyTransport.open("ids-test", 1);
  private final Lane lane =
      new Lane("controller", 1000, Clock.SYSTEM, (failed, cause) -> cause.printStackTrace());
  private ServerSocket controller;
  private BrokerClient client;

  @BeforeEach
  void start() throws IOException {
    lane.start();
    controller = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    client =
        new BrokerClient(
            transport.eventLoops().next(),
            transport,
            Codecs.interpreted(),
            "127.0.0.1",
            controller.getLocalPort(),
            new BrokerClientConfig("test", 2_000, 60_000, 1 << 20));
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    controller.close();
    lane.close();
    transport.close();
  }

  @Test
  void usesBlockFromController() throws Exception {
    CompletableFuture<@Nullable ProducerIdBlock> block = reserve(client);
    try (Socket socket = controller.accept()) {
      respond(socket, apiVersionsResponse(ApiKey.ALLOCATE_PRODUCER_IDS));
      ByteBuffer body = ByteBuffer.allocate(20);
      body.put((byte) 0).putInt(0).putShort((short) 0).putLong(7000).putInt(1000).put((byte) 0);
      assertEquals(ApiKey.ALLOCATE_PRODUCER_IDS.id(), respond(socket, body.array()));
      assertEquals(new ProducerIdBlock(7000, 7999), block.get(10, TimeUnit.SECONDS));
    }
  }

  @Test
  void fallsBackToZooKeeperWhenControllerCannotAllocate() throws Exception {
    assertEquals(FROM_ZOOKEEPER, reserve(null).get(10, TimeUnit.SECONDS));
    CompletableFuture<@Nullable ProducerIdBlock> old = reserve(client);
    try (Socket socket = controller.accept()) {
      respond(socket, apiVersionsResponse(ApiKey.ALTER_PARTITION));
      assertEquals(FROM_ZOOKEEPER, old.get(10, TimeUnit.SECONDS));
      assertEquals(
          FROM_ZOOKEEPER,
          reserve(client).get(10, TimeUnit.SECONDS),
          "falls back when the controller does not respond");
    }
  }

  private CompletableFuture<@Nullable ProducerIdBlock> reserve(
      @Nullable BrokerClient controllerClient) {
    CompletableFuture<@Nullable ProducerIdBlock> block = new CompletableFuture<>();
    new RpcProducerIdAllocator(
            () -> new AllocateProducerIds.Request(3, 5),
            () -> controllerClient,
            callback -> callback.accept(FROM_ZOOKEEPER),
            lane)
        .reserve(block::complete);
    return block;
  }

  /** Returns an ApiVersions v0 response that lists one API. */
  private static byte[] apiVersionsResponse(ApiKey api) {
    ByteBuffer response = ByteBuffer.allocate(12);
    response.putShort((short) 0).putInt(1).putShort(api.id()).putShort((short) 0);
    response.putShort((short) 0);
    return response.array();
  }

  /**
   * Acts as the controller: reads the next request from the socket, responds with the given body,
   * and returns the request's API key.
   */
  private static short respond(Socket socket, byte[] body) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] request = in.readNBytes(in.readInt());
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeInt(4 + body.length);
    out.write(request, 4, 4); // The correlation ID follows the API key and version.
    out.write(body);
    out.flush();
    return ByteBuffer.wrap(request).getShort();
  }
}
