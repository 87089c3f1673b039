package io.castellan.server.kafka.zk.data;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.util.List;

/** Writes the fields that several kinds of znodes have. */
final class ZnodeJsonWriter {
  private ZnodeJsonWriter() {}

  static void writeInts(JsonGenerator json, String key, List<Integer> values) throws IOException {
    json.writeArrayFieldStart(key);
    for (int value : values) {
      json.writeNumber(value);
    }
    json.writeEndArray();
  }
}
