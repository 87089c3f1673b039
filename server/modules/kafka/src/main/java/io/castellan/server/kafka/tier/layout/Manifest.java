package io.castellan.server.kafka.tier.layout;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.objectstore.DamageException;
import io.castellan.server.objectstore.DataKey;
import io.castellan.server.objectstore.KeyRing;
import java.io.IOException;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The {@code .rsm-manifest} object. Aiven's reader fails on a missing or unknown field anywhere but
 * in {@code remoteLogSegmentMetadata}, which it skips.
 *
 * @param indexes has every type, except perhaps the transaction index
 * @param compressed whether each chunk of the log is a zstd frame; indexes are never compressed
 * @param encryption null if the log and the indexes are not encrypted
 */
record Manifest(
    ChunkIndex chunks,
    Map<IndexType, Range> indexes,
    boolean compressed,
    KeyRing.@Nullable Wrapped encryption) {

  private static final int MAX_DEPTH = 8;

  /**
   * An index in the {@code .indexes} object.
   *
   * @param checksum the CRC-32C of the stored bytes, or -1 if Aiven's plug-in wrote them. Nothing
   *     else would show that a transaction index names the wrong producer.
   */
  record Range(int position, int size, long checksum) {}

  /** Returns whether the {@code .log} object differs from the log. */
  boolean isTransformed() {
    return compressed || encryption != null;
  }

  byte[] toJson(RemoteSegment segment) {
    return JsonFactories.writeObject(json -> writeFields(json, segment));
  }

  private void writeFields(JsonGenerator json, RemoteSegment segment) throws IOException {
    json.writeStringField("version", "1");
    json.writeObjectFieldStart("chunkIndex");
    chunks.write(json);
    json.writeEndObject();
    json.writeObjectFieldStart("segmentIndexes");
    for (IndexType type : IndexType.values()) {
      Range range = indexes.get(type);
      if (range == null) {
        json.writeNullField(type.field);
      } else {
        json.writeObjectFieldStart(type.field);
        json.writeNumberField("position", range.position());
        json.writeNumberField("size", range.size());
        json.writeEndObject();
      }
    }
    json.writeEndObject();
    json.writeBooleanField("compression", compressed);
    if (encryption != null) {
      json.writeObjectFieldStart("encryption");
      json.writeStringField("dataKey", encryption.dataKey());
      json.writeStringField("aad", encryption.aad());
      json.writeEndObject();
    }
    json.writeObjectFieldStart("remoteLogSegmentMetadata");
    writeMetadata(json, segment);
    json.writeEndObject();
  }

  private void writeMetadata(JsonGenerator json, RemoteSegment segment) throws IOException {
    json.writeObjectFieldStart("remoteLogSegmentId");
    json.writeObjectFieldStart("topicIdPartition");
    json.writeStringField("topicId", segment.partition().topicId().toString());
    json.writeObjectFieldStart("topicPartition");
    json.writeStringField("topic", segment.partition().topic());
    json.writeNumberField("partition", segment.partition().partition());
    json.writeEndObject();
    json.writeEndObject();
    json.writeStringField("id", segment.id().toString());
    json.writeEndObject();
    json.writeNumberField("startOffset", segment.startOffset());
    json.writeNumberField("endOffset", segment.endOffset());
    json.writeNumberField("maxTimestampMs", segment.maxTimestampMs());
    json.writeNumberField("brokerId", segment.brokerId());
    json.writeNumberField("eventTimestampMs", segment.eventTimeMs());
    json.writeObjectFieldStart("segmentLeaderEpochs");
    for (LeaderEpochFileCache.Entry epoch : segment.epochs()) {
      json.writeNumberField(String.valueOf(epoch.epoch()), epoch.startOffset());
    }
    json.writeEndObject();
    json.writeObjectFieldStart("indexChecksums");
    for (Map.Entry<IndexType, Range> index : indexes.entrySet()) {
      json.writeNumberField(index.getKey().field, index.getValue().checksum());
    }
    json.writeEndObject();
  }

  private static Map<String, String> fields(String key, byte[] bytes) throws IOException {
    Map<String, String> fields = new HashMap<>();
    try (JsonParser json = JsonFactories.DEFAULT.createParser(bytes)) {
      json.nextToken();
      flatten(json, "", 0, fields);
    } catch (IOException | IllegalArgumentException e) {
      throw new DamageException(key, "it is not a JSON object");
    }
    return fields;
  }

  /** Parses the copy of a segment's metadata. */
  static RemoteSegment parseSegment(String key, byte[] bytes, StoredSegment stored)
      throws IOException {
    Map<String, String> fields = fields(key, bytes);
    String prefix = "remoteLogSegmentMetadata.";
    String epoch = prefix + "segmentLeaderEpochs.";
    try {
      List<LeaderEpochFileCache.Entry> epochs =
          fields.keySet().stream()
              .filter(name -> name.startsWith(epoch))
              .map(name ->
                  new LeaderEpochFileCache.Entry(
                      Integer.parseInt(name.substring(epoch.length())),
                      Long.parseLong(text(fields, name))))
              .sorted(Comparator.comparingInt(LeaderEpochFileCache.Entry::epoch))
              .toList();
      return new RemoteSegment(
          stored.partition(),
          stored.id(),
          stored.startOffset(),
          Long.parseLong(text(fields, prefix + "endOffset")),
          number(fields, prefix + "brokerId"),
          Long.parseLong(text(fields, prefix + "maxTimestampMs")),
          Long.parseLong(text(fields, prefix + "eventTimestampMs")),
          epochs,
          number(fields, "chunkIndex.originalFileSize"),
          null,
          RemoteSegment.State.COPY_STARTED,
          false);
    } catch (IllegalArgumentException e) {
      throw new DamageException(key, e.getMessage());
    }
  }

  /** Parses the manifest of a log of a known size. The key is for error messages. */
  static Manifest parse(String key, byte[] bytes, int logBytes) throws IOException {
    Map<String, String> fields = fields(key, bytes);
    try {
      if (!text(fields, "version").equals("1")) {
        throw new IOException("The remote object " + key + " has a version other than 1");
      }
      boolean compressed = text(fields, "compression").equals("true");
      KeyRing.Wrapped encryption =
          fields.containsKey("encryption")
              ? new KeyRing.Wrapped(
                  text(fields, "encryption.dataKey"), text(fields, "encryption.aad"))
              : null;
      return new Manifest(
          parseChunks(fields, logBytes, compressed, encryption == null ? 0 : DataKey.OVERHEAD),
          parseIndexes(fields),
          compressed,
          encryption);
    } catch (IllegalArgumentException e) {
      throw new DamageException(key, e.getMessage());
    }
  }

  private static ChunkIndex parseChunks(
      Map<String, String> fields, int logBytes, boolean compressed, int overhead) {
    int chunkBytes = number(fields, "chunkIndex.originalChunkSize");
    if (chunkBytes == 0 || number(fields, "chunkIndex.originalFileSize") != logBytes) {
      throw new IllegalArgumentException("it does not describe a log of " + logBytes + " bytes");
    }
    if (compressed) {
      String sizes = text(fields, "chunkIndex.transformedChunks");
      return ChunkIndex.variable(
          chunkBytes,
          logBytes,
          ChunkIndex.decodeSizes(sizes, ChunkIndex.count(chunkBytes, logBytes)));
    }
    if (number(fields, "chunkIndex.transformedChunkSize") != chunkBytes + overhead) {
      throw new IllegalArgumentException("transformedChunkSize contradicts originalChunkSize");
    }
    return ChunkIndex.fixed(chunkBytes, logBytes, overhead);
  }

  private static Map<IndexType, Range> parseIndexes(Map<String, String> fields) {
    Map<IndexType, Range> indexes = new EnumMap<>(IndexType.class);
    for (IndexType type : IndexType.values()) {
      String name = "segmentIndexes." + type.field;
      if (type != IndexType.TRANSACTION || !text(fields, name).equals("null")) {
        String checksum = "remoteLogSegmentMetadata.indexChecksums." + type.field;
        indexes.put(
            type,
            new Range(
                number(fields, name + ".position"),
                number(fields, name + ".size"),
                Long.parseLong(fields.getOrDefault(checksum, "-1"))));
      }
    }
    return indexes;
  }

  /** Collects the first token of each value of an object, by its path with dots. */
  private static void flatten(JsonParser json, String path, int depth, Map<String, String> fields)
      throws IOException {
    if (json.currentToken() != JsonToken.START_OBJECT || depth > MAX_DEPTH) {
      throw new IllegalArgumentException();
    }
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = path + json.currentName();
      JsonToken value = json.nextToken();
      fields.put(name, json.getText());
      if (value == JsonToken.START_OBJECT) {
        flatten(json, name + ".", depth + 1, fields);
      } else {
        json.skipChildren();
      }
    }
    fields.remove("encryption", "null");
  }

  private static String text(Map<String, String> fields, String name) {
    String text = fields.get(name);
    if (text == null) {
      throw new IllegalArgumentException("it has no " + name);
    }
    return text;
  }

  private static int number(Map<String, String> fields, String name) {
    String text = text(fields, name);
    if (!text.matches("\\d{1,10}") || Long.parseLong(text) > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(name + " is not a size");
    }
    return Integer.parseInt(text);
  }
}
