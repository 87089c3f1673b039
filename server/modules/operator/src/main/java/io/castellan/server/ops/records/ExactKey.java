package io.castellan.server.ops.records;

import io.castellan.server.kafkaclient.KeyPartitioner;
import io.castellan.server.ops.ApiJson;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.ToIntBiFunction;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/** A whole key to find, written as the console shows it. */
public final class ExactKey {
  /** The odds against a sample agreeing with a partitioner by chance that count as proof. */
  static final double MIN_ODDS = 100;

  /** The defaults of the Java producer and KafkaJS, and of librdkafka. */
  private static final List<ToIntBiFunction<byte[], Integer>> PARTITIONERS =
      List.of(KeyPartitioner::partitionOf, ExactKey::crc32Partition);

  private final String text;
  private final KeyValueDisplayFormat format;
  private final ByteBuf bytes;

  /** The bytes that the text spells, because a binary key is shown as hex in most formats. */
  private final @Nullable ByteBuf binary;

  private final Set<String> decodedForms = new HashSet<>();

  public ExactKey(String text, KeyValueDisplayFormat format) {
    this.text = text;
    this.format = format;
    FieldEncoding encoding =
        format == KeyValueDisplayFormat.HEX ? FieldEncoding.HEX : FieldEncoding.TEXT;
    bytes = Unpooled.wrappedBuffer(encoding.encode("The exact key", text));
    byte[] spelled = format.isRaw() ? null : FieldEncoding.HEX.tryEncode(text);
    binary =
        spelled == null || format.fits(spelled.length) || RecordText.decode(spelled, true) != null
            ? null
            : Unpooled.wrappedBuffer(spelled);
    decodedForms.add(format == KeyValueDisplayFormat.UUID ? text.toLowerCase(Locale.ROOT) : text);
    decodedForms.add(ApiJson.write(text));
    decodedForms.add(JsonIndenter.compact(text));
  }

  boolean matches(FilterCandidate record) {
    ByteBuf key = record.key().bytes();
    if (key == null || key.equals(bytes) || key.equals(binary)) {
      return key != null;
    }
    String decoded = record.key().decoded();
    if (decoded == null && !format.isRaw() && Substring.startsLikeJson(key)) {
      decoded = JsonIndenter.compact(key.toString(StandardCharsets.UTF_8));
    }
    return decoded != null && decodedForms.contains(decoded);
  }

  /**
   * Returns the partition that has this key, or null if that is not known. It is known if a sample
   * of the topic's oldest and newest records lies where a common partitioner would put it. A custom
   * partitioner or added partitions show up as records that lie elsewhere.
   */
  public @Nullable Integer locate(List<Placement> sample, int partitionCount) {
    Set<Placement> placements = new HashSet<>(sample);
    Set<@Nullable FieldEncoding> encodings = new HashSet<>();
    placements.forEach(each -> encodings.add(encodingOf(each.key())));
    FieldEncoding encoding = encodings.size() == 1 ? encodings.iterator().next() : null;
    byte[] stored = encoding == null ? null : encoding.tryEncode(text);
    if (stored == null || Math.pow(partitionCount, placements.size()) < MIN_ODDS) {
      return null;
    }
    for (ToIntBiFunction<byte[], Integer> partitioner : PARTITIONERS) {
      if (placements.stream()
          .allMatch(
              p -> partitioner.applyAsInt(p.key().array(), partitionCount) == p.partition())) {
        return partitioner.applyAsInt(stored, partitionCount);
      }
    }
    return null;
  }

  /** A whole key, which wraps an array, and the partition that has it. */
  public record Placement(ByteBuf key, int partition) {}

  /**
   * Returns null if the text does not determine the bytes, as with a schema's id or JSON's spaces.
   */
  private @Nullable FieldEncoding encodingOf(ByteBuf key) {
    if (format.isScalar()) {
      return FieldEncoding.ofScalar(format, key.readableBytes());
    }
    if (format.isRaw()) {
      return format == KeyValueDisplayFormat.HEX ? FieldEncoding.HEX : FieldEncoding.TEXT;
    }
    return RecordText.decode(key.array(), true) == null || Substring.startsLikeJson(key)
        ? null
        : FieldEncoding.TEXT;
  }

  static int crc32Partition(byte[] key, int partitionCount) {
    CRC32 crc = new CRC32();
    crc.update(key);
    return (int) (crc.getValue() % partitionCount);
  }
}
