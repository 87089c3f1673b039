package io.castellan.server.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.UnaryOperator;

/** Jackson's streaming parsers and generators. This class does not load databind. */
public final class JsonFactories {
  /** Has Jackson's defaults, which bound the depth and the length of each value. */
  public static final JsonFactory DEFAULT = new JsonFactory();

  /** An {@link #uncached} factory with the default limits. */
  public static final JsonFactory UNCACHED = uncached(limits -> limits);

  /** Writes the fields of one object. */
  @FunctionalInterface
  public interface FieldWriter {
    void write(JsonGenerator json) throws IOException;
  }

  private JsonFactories() {}

  /** Returns a new factory with other limits than the default ones. */
  public static JsonFactory limited(UnaryOperator<StreamReadConstraints.Builder> limits) {
    return JsonFactory.builder()
        .streamReadConstraints(limits.apply(StreamReadConstraints.builder()).build())
        .build();
  }

  /**
   * Like {@link #limited}, without the shared table of field names. It is for names that are data,
   * such as partition numbers or the keys of users' records.
   */
  public static JsonFactory uncached(UnaryOperator<StreamReadConstraints.Builder> limits) {
    return limited(limits).rebuild().disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES).build();
  }

  /** Returns an object as compact UTF-8. */
  public static byte[] writeObject(FieldWriter fields) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(128);
    try (JsonGenerator json = DEFAULT.createGenerator(bytes)) {
      json.writeStartObject();
      fields.write(json);
      json.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /** Returns a printer with no space before a colon, or in an empty object or array. */
  public static DefaultPrettyPrinter prettyPrinter() {
    return new DefaultPrettyPrinter(
        Separators.createDefaultInstance()
            .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
            .withObjectEmptySeparator("")
            .withArrayEmptySeparator(""));
  }
}
