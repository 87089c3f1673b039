package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.config.ConfigException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LargeMessageMemoryLimiterTest {
  private static final long MIB = 1 << 20;

  private final LargeMessageMemoryLimiter limiter = new LargeMessageMemoryLimiter();
  private final KafkaResourceLimits limits =
      KafkaResourceLimits.of(
          Map.of(
                  KafkaResourceLimits.MAX_RESPONSE_BYTES_PROPERTY,
                  "4000000",
                  KafkaResourceLimits.MAX_HELD_BYTES_PROPERTY,
                  "6000000")
              ::get,
          256 * MIB);

  /** Encodes a response of roughly the given size. */
  private OutboundFrame response(int kilobytes) throws RequestLimitExceededException {
    DescribeGroups.Response response =
        new DescribeGroups.Response(
            0,
            Collections.nCopies(
                kilobytes,
                new DescribeGroups.Response.DescribedGroup(
                    (short) 0, null, "g".repeat(986), "", "", "", List.of(), Integer.MIN_VALUE)));
    Codec<DescribeGroups.Response> codec =
        Codecs.interpreted().of(DescribeGroups.Response.class, 0);
    return limiter.encode(
        (buffers, maxBytes) ->
            OutboundFrame.response(
                buffers, ApiKey.DESCRIBE_GROUPS, (short) 0, 1, codec, response, maxBytes),
        limits);
  }

  @Test
  void unreadLargeResponsesCountAgainstSharedMemoryLimitUntilReleased() throws Exception {
    assertFalse(
        assertThrows(RequestLimitExceededException.class, () -> response(4100)).isRetriable());
    OutboundFrame unread = response(3500);
    assertTrue(
        assertThrows(RequestLimitExceededException.class, () -> response(3500)).isRetriable());
    unread.release();
    response(3500).release();
  }

  @Test
  void concurrentLargeRequestsAreRejectedAboveSharedMemoryLimit() throws Exception {
    limiter.reserveRequest(7_000_000, limits);
    assertTrue(
        assertThrows(
                RequestLimitExceededException.class,
                () -> limiter.reserveRequest(2_000_000, limits))
            .isRetriable());
    limiter.releaseRequest(7_000_000);
    limiter.reserveRequest(3_000_000, limits);
    limiter.reserveRequest(3_000_000, limits);
  }

  @Test
  void requestLimitsScaleWithHeapSizeUnlessOverridden() {
    assertEquals(262_144, limits.client().maxEntries());
    assertEquals(300_000, KafkaResourceLimits.of(name -> null, 1024 * MIB).client().maxEntries());
    KafkaResourceLimits lowered =
        KafkaResourceLimits.of(
            Map.of(KafkaResourceLimits.MAX_ENTRIES_PROPERTY, "10")::get, 256 * MIB);
    assertEquals(10, lowered.forApi(ApiKey.METADATA).maxEntries());
    assertEquals(262_144, lowered.forApi(ApiKey.LEADER_AND_ISR).maxEntries());
    assertEquals(
        "-Dcastellan.request.max.entries: 1k is invalid (must be a number from 1 to 2147483647)",
        assertThrows(
                ConfigException.class,
                () ->
                    KafkaResourceLimits.of(
                        Map.of(KafkaResourceLimits.MAX_ENTRIES_PROPERTY, "1k")::get, MIB))
            .getMessage());
  }

  @Test
  void smallHeapLimitsHowManyPartitionsOneRequestMayCreate() {
    KafkaResourceLimits small = KafkaResourceLimits.of(name -> null, 128 * MIB);
    assertEquals(8192, small.maxNewPartitions());
  }

  @Test
  void errorResponsesToOversizedRequestsCanBeEncodedAndDecoded() throws Exception {
    int encoded = 0;
    for (ApiKey api : ApiKey.values()) {
      Class<? extends Record> type =
          Class.forName("io.castellan.kafka.protocol.message." + api.displayName() + "$Response")
              .asSubclass(Record.class);
      for (int version = api.minVersion(); version <= api.maxVersion(); version++) {
        encoded += encodeError(Codecs.interpreted().of(type, version)) ? 1 : 0;
      }
    }
    assertTrue(encoded > 100, "versions with a top-level error: " + encoded);
  }

  private static <R extends Record> boolean encodeError(Codec<R> codec) {
    R response = ErrorResponses.of(codec, null, ErrorCode.INVALID_REQUEST, "why");
    if (response != null) {
      ByteBuf bytes = Unpooled.buffer();
      codec.write(response, bytes);
      assertTrue(codec.read(bytes).toString().contains("errorCode=42"), codec.schema().toString());
    }
    return response != null;
  }
}
