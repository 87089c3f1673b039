package io.castellan.server.zk.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.auth.DigestMd5;
import io.castellan.server.auth.JdkLogin;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class PeerDoorTest {
  /** An encoded ElectionHello: version, server ID, address length and address. */
  private static final String HELLO =
      "ffffffffffff0000" + "0000000000000001" + "00000003" + "613a31";

  /** An encoded FOLLOWERINFO packet. */
  private static final String FOLLOWER = "0000000b" + "0000000000000000" + "ffffffff" + "ffffffff";

  private static EmbeddedChannel door(boolean required) {
    return new EmbeddedChannel(
        new PeerDoor(
            new DigestMd5("quorum", "name", Map.of("zk", "secret"), UnaryOperator.identity()),
            required));
  }

  private static EmbeddedChannel login(String password) {
    return new EmbeddedChannel(
        new PeerLogin(new JdkLogin("DIGEST-MD5", "quorum", "name", "zk", password), "host"));
  }

  /** Transfers data in both directions, one byte at a time, until both sides are idle. */
  private static void talk(EmbeddedChannel caller, EmbeddedChannel called) {
    boolean spoke = true;
    while (spoke) {
      spoke = carry(caller, called) || carry(called, caller);
    }
  }

  private static boolean carry(EmbeddedChannel from, EmbeddedChannel to) {
    ByteBuf said = from.readOutbound();
    if (said == null) {
      return false;
    }
    while (said.isReadable() && to.isOpen()) {
      to.writeInbound(said.readRetainedSlice(1));
    }
    said.release();
    return true;
  }

  private static ByteBuf bytes(String hex) {
    return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
  }

  private static String heard(EmbeddedChannel channel) {
    StringBuilder all = new StringBuilder();
    ByteBuf next;
    while ((next = channel.readInbound()) != null) {
      all.append(ByteBufUtil.hexDump(next));
      next.release();
    }
    return all.toString();
  }

  @Test
  void forwardsMessagesAfterSuccessfulAuthentication() {
    for (String first : new String[] {HELLO, FOLLOWER}) {
      EmbeddedChannel caller = login("secret");
      EmbeddedChannel called = door(true);
      caller.writeOutbound(bytes(first), bytes("0102"));
      talk(caller, called);

      assertEquals(first + "0102", heard(called));
      assertNull(called.pipeline().get(PeerDoor.class));
      assertNull(caller.pipeline().get(PeerLogin.class));
    }
  }

  @Test
  void rejectsUnauthenticatedPeerOnlyWhenSaslIsRequired() {
    for (String first : new String[] {HELLO, FOLLOWER}) {
      EmbeddedChannel required = door(true);
      required.writeInbound(bytes(first + "0000000000000000"));
      assertFalse(required.isOpen());
      assertEquals("", heard(required));

      EmbeddedChannel asked = door(false);
      asked.writeInbound(bytes(first + "0000000000000000"));
      assertTrue(asked.isOpen());
      assertEquals(first + "0000000000000000", heard(asked));
    }
  }

  @Test
  void forwardsHelloWhenPeerClosesWithoutAuthenticating() {
    EmbeddedChannel asked = door(false);
    asked.writeInbound(bytes(HELLO));
    asked.finish();
    assertEquals(HELLO, heard(asked));
  }

  @Test
  void rejectsPeerWithWrongPassword() {
    EmbeddedChannel called = door(true);
    EmbeddedChannel caller = login("guess");
    caller.writeOutbound(bytes(FOLLOWER));
    try {
      talk(caller, called);
    } catch (Exception e) {
      assertEquals(
          "DIGEST-MD5 refused",
          String.valueOf(e.getMessage()).replaceAll(" as .*| of .*", " refused"));
    }
    assertFalse(called.isOpen());
    assertEquals("", heard(called));
  }
}
