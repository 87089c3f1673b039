package io.castellan.server.stomp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.ShortString;
import io.castellan.testing.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StompDecoderTest {
  private static final int LIMIT = 1 << 20;

  private final StompDecoder decoder = new StompDecoder(LIMIT, command -> {});

  private @Nullable StompFrame feed(String text) {
    return decoder.next(Unpooled.wrappedBuffer(text.getBytes(UTF_8)));
  }

  @Test
  void anyFrameSurvivesAnySplit() {
    for (int seed = 0; seed < Seeds.count(400); seed++) {
      Random random = new Random(seed);
      byte[] body = new byte[random.nextInt(1 << random.nextInt(18))];
      random.nextBytes(body);
      StompFrame sent = new StompFrame("SEND", new LinkedHashMap<>(), body);
      for (int i = random.nextInt(5); i > 0; i--) {
        sent.with(randomText(random), randomText(random));
      }
      ByteBuf wire = sent.encode();
      List<StompFrame> got = new ArrayList<>();
      while (wire.isReadable()) {
        ByteBuf piece = wire.readSlice(Math.min(wire.readableBytes(), 1 << random.nextInt(12)));
        Optional.ofNullable(decoder.next(piece)).ifPresent(got::add);
      }
      wire.release();
      assertEquals(1, got.size(), "seed " + seed);
      got.get(0).headers().remove("content-length");
      assertEquals(sent.headers(), got.get(0).headers(), "seed " + seed);
      assertArrayEquals(body, got.get(0).body(), "seed " + seed);
      assertEquals(0, decoder.partialBytes());
    }
  }

  private static String randomText(Random random) {
    List<String> pieces = List.of(":", "\\", "\n", "\r", "c", "n", " ", "é", "😀", "\udcff");
    return random
        .ints(random.nextInt(8), 0, pieces.size())
        .mapToObj(pieces::get)
        .collect(Collectors.joining());
  }

  @Test
  void acceptsCarriageReturnsHeartbeatsAndRepeatedHeaders() {
    StompFrame frame = requireNonNull(feed("\n\r\nSEND\r\na:1:2\r\na:3\r\nb:\r\n\r\nx\r\n\0"));
    assertEquals(Map.of("a", "1:2", "b", ""), frame.headers());
    assertEquals("x\r\n", RawStompClient.text(frame));
  }

  @Test
  void undefinedEscapeIsAnErrorOnlyWhereTheVersionHasEscapes() {
    String frame = "SEND\nuser:DOMAIN\\bob\\\n\n\0";
    assertEquals("DOMAIN\\bob\\", requireNonNull(feed(frame)).header("user"));
    decoder.configure(LIMIT, true);
    assertThrows(StompException.class, () -> feed(frame));
  }

  @Test
  void announcedBodyTakesNoMemoryUntilItArrives() {
    assertNull(feed("SEND\ncontent-length:1000000\n\nx"));
    assertEquals(1_000_000, decoder.announcedBytes());
    assertTrue(decoder.partialBytes() < 1000);
  }

  @Test
  void refusesMalformedAndEndlessFrames() {
    for (String bad :
        List.of(
            "POST /",
            "AMQP\0",
            "S".repeat(40),
            "SEND\nno colon\n\n",
            "SEND\na:\0\n\n",
            "SEND\ncontent-length:1\n\nab",
            "SEND\ncontent-length:-1\n\n",
            "SEND\ncontent-length:4294967297\n\n",
            "SEND\na:" + "x".repeat(LIMIT / 4),
            "SEND\n" + "a:b\n".repeat(LIMIT / 16),
            "SEND\n\n" + "x".repeat(LIMIT))) {
      decoder.reset();
      assertThrows(StompException.class, () -> feed(bad), ShortString.truncate(bad, 40));
    }
  }
}
