package io.castellan.server.kafka.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.txn.ProducerIdBlock;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Transport;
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
class ControllerProducerIdsTest {
  private static final ProducerIdBlock FROM_ZOOKEEPER = new ProducerIdBlock(0, 999);

  private final Transport transport = Transport.open("ids-test", 1);
  private final Lane lane =
      new Lane("controller", 1000, Clock.SYSTEM, (failed, cause) -> cause.printStackTrace());
  private ServerSocket controller;
  private BrokerLink link;

  @BeforeEach
  void start() throws IOException {
    lane.start();
    controller = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    link =
        new BrokerLink(
            transport.eventLoops().next(),
            transport,
            Codecs.interpreted(),
            "127.0.0.1",
            controller.getLocalPort(),
            new LinkSettings("test", 2_000, 60_000, 1 << 20));
  }

  @AfterEach
  void stop() throws IOException {
    link.close();
    controller.close();
    lane.close();
    transport.close();
  }

  @Test
  void usesBlockFromController() throws Exception {
    CompletableFuture<@Nullable ProducerIdBlock> block = reserve(link);
    try (Socket socket = controller.accept()) {
      answer(socket, knows(ApiKey.ALLOCATE_PRODUCER_IDS));
      ByteBuffer given = ByteBuffer.allocate(20);
      given.put((byte) 0).putInt(0).putShort((short) 0).putLong(7000).putInt(1000).put((byte) 0);
      assertEquals(ApiKey.ALLOCATE_PRODUCER_IDS.id(), answer(socket, given.array()));
      assertEquals(new ProducerIdBlock(7000, 7999), block.get(10, TimeUnit.SECONDS));
    }
  }

  @Test
  void fallsBackToZooKeeperWhenControllerCannotAllocate() throws Exception {
    assertEquals(FROM_ZOOKEEPER, reserve(null).get(10, TimeUnit.SECONDS));
    CompletableFuture<@Nullable ProducerIdBlock> old = reserve(link);
    try (Socket socket = controller.accept()) {
      answer(socket, knows(ApiKey.ALTER_PARTITION));
      assertEquals(FROM_ZOOKEEPER, old.get(10, TimeUnit.SECONDS));
      assertEquals(
          FROM_ZOOKEEPER,
          reserve(link).get(10, TimeUnit.SECONDS),
          "falls back when the controller does not respond");
    }
  }

  private CompletableFuture<@Nullable ProducerIdBlock> reserve(@Nullable BrokerLink way) {
    CompletableFuture<@Nullable ProducerIdBlock> block = new CompletableFuture<>();
    new ControllerProducerIds(
            () -> new AllocateProducerIds.Request(3, 5),
            () -> way,
            callback -> callback.accept(FROM_ZOOKEEPER),
            lane)
        .reserve(block::complete);
    return block;
  }

  /** Returns an ApiVersions v0 response that lists one API. */
  private static byte[] knows(ApiKey api) {
    ByteBuffer answer = ByteBuffer.allocate(12);
    answer.putShort((short) 0).putInt(1).putShort(api.id()).putShort((short) 0);
    answer.putShort((short) 0);
    return answer.array();
  }

  /** Responds to the next request and returns its API key. */
  private static short answer(Socket socket, byte[] body) throws IOException {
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
