package io.castellan.server.zk.admin;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import io.castellan.server.json.JsonFactories;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Writes JSON in the layout of Apache ZooKeeper's AdminServer. */
final class AdminServerJsonWriter {

  private AdminServerJsonWriter() {}

  /**
   * Serializes a JSON object.
   *
   * @param object may contain strings, numbers, booleans, nulls, maps and collections; any other
   *     value is written as its {@code toString()}
   */
  static String of(Map<String, ?> object) {
    StringWriter text = new StringWriter();
    try (JsonGenerator out = JsonFactories.DEFAULT.createGenerator(text)) {
      out.setPrettyPrinter(new DefaultPrettyPrinter());
      write(out, object);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString();
  }

  private static void write(JsonGenerator out, @Nullable Object value) throws IOException {
    switch (value) {
      case Map<?, ?> map -> {
        out.writeStartObject();
        for (Map.Entry<?, ?> entry : map.entrySet()) {
          out.writeFieldName(String.valueOf(entry.getKey()));
          write(out, entry.getValue());
        }
        out.writeEndObject();
      }
      case Collection<?> list -> {
        out.writeStartArray();
        for (Object element : list) {
          write(out, element);
        }
        out.writeEndArray();
      }
      case Boolean bool -> out.writeBoolean(bool);
      case Double number -> out.writeNumber(number);
      case Float number -> out.writeNumber(number.doubleValue());
      case Number number -> out.writeNumber(number.longValue());
      case null -> out.writeNull();
      default -> out.writeString(value.toString());
    }
  }
}
