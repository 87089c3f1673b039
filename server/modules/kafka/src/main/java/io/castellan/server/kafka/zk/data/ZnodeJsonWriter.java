package io.castellan.server.kafka.zk.data;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Encodes znode data as compact UTF-8 JSON. */
final class ZnodeJsonWriter {
  private ZnodeJsonWriter() {}

  /** Writes the fields of one JSON object. */
  @FunctionalInterface
  interface FieldWriter {
    void write(JsonGenerator json) throws IOException;
  }

  static byte[] writeObject(FieldWriter body) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(128);
    try (JsonGenerator json = ZnodeJsonObject.FACTORY.createGenerator(bytes)) {
      json.writeStartObject();
      body.write(json);
      json.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException("Failed to write JSON to memory", e);
    }
    return bytes.toByteArray();
  }

  static void writeInts(JsonGenerator json, String key, List<Integer> values) throws IOException {
    json.writeArrayFieldStart(key);
    for (int value : values) {
      json.writeNumber(value);
    }
    json.writeEndArray();
  }
}
