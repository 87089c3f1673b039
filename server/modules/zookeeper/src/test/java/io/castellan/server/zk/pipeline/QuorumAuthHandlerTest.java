package io.castellan.server.zk.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.auth.DigestMd5SaslMechanism;
import io.castellan.server.auth.PasswordSaslClientLogin;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.quorum.QuorumAuthPacket;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.channels.ClosedChannelException;
import java.util.Map;
import java.util.function.UnaryOperator;
import javax.security.sasl.SaslException;
import org.junit.jupiter.api.Test;

class QuorumAuthHandlerTest {
  /** An encoded ElectionHello: version, server ID, address length and address. */
  private static final String HELLO =
      "ffffffffffff0000" + "0000000000000001" + "00000003" + "613a31";

  /** An encoded FOLLOWERINFO packet. */
  private static final String FOLLOWER = "0000000b" + "0000000000000000" + "ffffffff" + "ffffffff";

  private static EmbeddedChannel newServerChannel(boolean required) {
    return new EmbeddedChannel(
        new QuorumAuthHandler(
            new DigestMd5SaslMechanism(
                "quorum", "name", Map.of("zk", "secret"), UnaryOperator.identity()),
            required));
  }

  private static EmbeddedChannel newClientChannel(String password) {
    return new EmbeddedChannel(
        new QuorumAuthClientHandler(
            new PasswordSaslClientLogin("DIGEST-MD5", "quorum", "name", "zk", password), "host"));
  }

  /** Transfers data in both directions, one byte at a time, until both sides are idle. */
  private static void exchange(EmbeddedChannel client, EmbeddedChannel server) {
    boolean transferred = true;
    while (transferred) {
      transferred = transfer(client, server) || transfer(server, client);
    }
  }

  private static boolean transfer(EmbeddedChannel from, EmbeddedChannel to) {
    ByteBuf data = from.readOutbound();
    if (data == null) {
      return false;
    }
    try {
      while (data.isReadable() && to.isOpen()) {
        to.writeInbound(data.readRetainedSlice(1));
      }
    } finally {
      data.release();
    }
    return true;
  }

  private static ByteBuf bytes(String hex) {
    return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
  }

  private static String readInboundHex(EmbeddedChannel channel) {
    StringBuilder hex = new StringBuilder();
    ByteBuf next;
    while ((next = channel.readInbound()) != null) {
      hex.append(ByteBufUtil.hexDump(next));
      next.release();
    }
    return hex.toString();
  }

  @Test
  void forwardsMessagesAfterSuccessfulAuthentication() {
    for (String first : new String[] {HELLO, FOLLOWER}) {
      EmbeddedChannel client = newClientChannel("secret");
      EmbeddedChannel server = newServerChannel(true);
      client.writeOutbound(bytes(first), bytes("0102"));
      exchange(client, server);

      assertEquals(first + "0102", readInboundHex(server));
      assertNull(server.pipeline().get(QuorumAuthHandler.class));
      assertNull(client.pipeline().get(QuorumAuthClientHandler.class));
    }
  }

  @Test
  void rejectsUnauthenticatedPeerOnlyWhenSaslIsRequired() {
    for (String first : new String[] {HELLO, FOLLOWER}) {
      EmbeddedChannel required = newServerChannel(true);
      required.writeInbound(bytes(first + "0000000000000000"));
      assertFalse(required.isOpen());
      assertEquals("", readInboundHex(required));

      EmbeddedChannel optional = newServerChannel(false);
      optional.writeInbound(bytes(first + "0000000000000000"));
      assertTrue(optional.isOpen());
      assertEquals(first + "0000000000000000", readInboundHex(optional));
    }
  }

  @Test
  void deliversMessageFromDisconnectedPeerWhenSaslIsOptional() {
    EmbeddedChannel optional = newServerChannel(false);
    optional.writeInbound(bytes(HELLO));
    optional.finish();
    assertEquals(HELLO, readInboundHex(optional));
  }

  @Test
  void rejectsPeerWithWrongPassword() {
    EmbeddedChannel server = newServerChannel(true);
    EmbeddedChannel client = newClientChannel("guess");
    client.writeOutbound(bytes(FOLLOWER));
    SaslException e = assertThrows(SaslException.class, () -> exchange(client, server));
    assertTrue(
        String.valueOf(e.getMessage()).matches("DIGEST-MD5 .* was rejected by the quorum peer; .*"),
        e::toString);
    assertFalse(server.isOpen());
    assertEquals("", readInboundHex(server));
  }

  @Test
  void connectingPeerFailsIfItReceivesDataBeforeAuthenticating() {
    ByteBuf early = bytes("0102");
    assertThrows(SaslException.class, () -> newClientChannel("secret").writeInbound(early));
    assertEquals(0, early.refCnt());
  }

  @Test
  void clientReleasesBufferOfInvalidAuthPacket() {
    String magic = "%016x".formatted(QuorumAuthPacket.MAGIC);
    assertReleasedOnFailure(JuteException.class, "0000000000000000" + "00000000" + "00000000");
    assertReleasedOnFailure(JuteException.class, magic + "00000000" + "7fffffff");
    // A quorum auth packet with status SUCCESS, whose token is not a valid DIGEST-MD5 challenge.
    assertReleasedOnFailure(SaslException.class, magic + "00000001" + "00000001" + "3d");
  }

  private static void assertReleasedOnFailure(Class<? extends Exception> failure, String hex) {
    EmbeddedChannel client = newClientChannel("secret");
    client.writeAndFlush(bytes(FOLLOWER));
    ByteBuf packet = bytes(hex);
    assertThrows(failure, () -> client.writeInbound(packet));
    assertEquals(0, packet.refCnt(), hex);
    client.finishAndReleaseAll();
  }

  @Test
  void clientFailsPendingWritesWhenConnectionClosesDuringAuthentication() {
    for (String first : new String[] {HELLO, FOLLOWER}) {
      EmbeddedChannel client = newClientChannel("secret");
      ByteBuf second = bytes("0102");
      ChannelFuture firstWrite = client.writeAndFlush(bytes(first));
      ChannelFuture secondWrite = client.writeAndFlush(second);
      client.finishAndReleaseAll();

      assertInstanceOf(ClosedChannelException.class, firstWrite.cause());
      assertInstanceOf(ClosedChannelException.class, secondWrite.cause());
      assertEquals(0, second.refCnt());
    }
  }
}
