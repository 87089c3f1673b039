package io.castellan.kafka.protocol.schema;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.ApacheMessageSchemaLoader.VersionRange;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests that random messages round-trip unchanged through the generated classes of both Apache
 * Kafka 3.9 and the latest release.
 */
class ApacheMessageRoundTripTest {

  private static final long SEED = Long.getLong("castellan.seed", 20260101);
  static final int MESSAGES_PER_VERSION = 12;

  @Test
  void messagesRoundTripThroughLatestApacheKafka() {
    assertTrue(assertRoundTrips(ApacheMessageSchemaLoader.LATEST) > 3000);
  }

  @Test
  void messagesRoundTripThroughKafka39() {
    assertTrue(assertRoundTrips(ApacheMessageSchemaLoader.KAFKA_39) > 3000);
  }

  private static int assertRoundTrips(ApacheMessageSchemaLoader apache) {
    int count = 0;
    for (ApiKey key : ApiKey.values()) {
      Map<String, Object> request = apache.schema(key.displayName() + "Request");
      boolean preview =
          apache == ApacheMessageSchemaLoader.KAFKA_39
              && request != null
              && "true".equals(request.get("latestVersionUnstable"));
      for (String kind : List.of("Request", "Response")) {
        Map<String, Object> schema = apache.schema(key.displayName() + kind);
        if (schema == null || preview) {
          continue;
        }
        VersionRange valid = VersionRange.of(schema.get("validVersions"));
        for (int version = valid.first(); version <= valid.last(); version++) {
          if (key.serves(version)) {
            count += assertRoundTrips(apache, key, kind, (short) version);
          }
        }
      }
    }
    return count;
  }

  private static int assertRoundTrips(
      ApacheMessageSchemaLoader apache, ApiKey key, String kind, short version) {
    return assertRoundTrips(
        apache,
        key.displayName() + kind,
        version,
        ApacheMessageSchemaLoader.castellanType(key, kind));
  }

  /** Round-trips random messages of one version, and returns how many were checked. */
  static <T extends Record> int assertRoundTrips(
      ApacheMessageSchemaLoader apache, String name, short version, Class<T> type) {
    Codec<T> codec = Codecs.interpreted().of(type, version);
    RandomKafkaMessageGenerator random =
        new RandomKafkaMessageGenerator(SEED + name.hashCode() + version);
    for (int i = 0; i < MESSAGES_PER_VERSION; i++) {
      String description = name + " v" + version + " message " + i + " castellan.seed=" + SEED;
      T message = type.cast(random.message(codec.schema()));
      byte[] castellanBytes = RandomKafkaMessageGenerator.serialize(codec, message);
      byte[] apacheBytes = apache.reserialize(name, version, castellanBytes);
      assertArrayEquals(castellanBytes, apacheBytes, description);
      ByteBuf in = Unpooled.wrappedBuffer(apacheBytes);
      T read = codec.read(in);
      assertEquals(0, in.readableBytes(), description);
      assertEquals(message, read, description);
      assertArrayEquals(
          apacheBytes, RandomKafkaMessageGenerator.serialize(codec, read), description);
    }
    return MESSAGES_PER_VERSION;
  }
}
