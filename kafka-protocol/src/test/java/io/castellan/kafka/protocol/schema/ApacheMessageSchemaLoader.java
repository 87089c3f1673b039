package io.castellan.kafka.protocol.schema;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.castellan.kafka.protocol.ApiKey;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Provides the JSON message schemas and generated classes of one Apache Kafka release. */
final class ApacheMessageSchemaLoader {

  /**
   * The schemas and classes of the latest Apache Kafka release, loaded from the test class path.
   */
  static final ApacheMessageSchemaLoader LATEST =
      new ApacheMessageSchemaLoader(ApacheMessageSchemaLoader.class.getClassLoader());

  /**
   * The schemas and classes of Apache Kafka 3.9, the last release that has the message versions
   * removed in 4.0. They are loaded in a separate class loader.
   */
  static final ApacheMessageSchemaLoader KAFKA_39 = loadKafka39();

  private final ClassLoader loader;
  private final Class<?> cacheType;
  private final Class<?> accessorType;
  private final Class<?> readableType;
  private final Class<?> writableType;

  private ApacheMessageSchemaLoader(ClassLoader loader) {
    this.loader = loader;
    this.cacheType = load("org.apache.kafka.common.protocol.ObjectSerializationCache");
    this.accessorType = load("org.apache.kafka.common.protocol.ByteBufferAccessor");
    this.readableType = load("org.apache.kafka.common.protocol.Readable");
    this.writableType = load("org.apache.kafka.common.protocol.Writable");
  }

  private static ApacheMessageSchemaLoader loadKafka39() {
    Path jars = Path.of(Objects.requireNonNull(System.getProperty("castellan.stock.old")));
    ClassLoader slf4jOnlyParent =
        new ClassLoader(ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            if (name.startsWith("org.slf4j.")) {
              return ApacheMessageSchemaLoader.class.getClassLoader().loadClass(name);
            }
            throw new ClassNotFoundException(name);
          }
        };
    try {
      URL[] path = {
        jars.resolve("kafka-clients.jar").toUri().toURL(),
        jars.resolve("kafka-group-coordinator.jar").toUri().toURL(),
        jars.resolve("kafka-transaction-coordinator.jar").toUri().toURL(),
      };
      return new ApacheMessageSchemaLoader(new URLClassLoader(path, slf4jOnlyParent));
    } catch (MalformedURLException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns Castellan's record class for an API's request or response. */
  static Class<? extends Record> castellanType(ApiKey key, String kind) {
    String name = "io.castellan.kafka.protocol.message." + key.displayName() + "$" + kind;
    try {
      return Class.forName(name).asSubclass(Record.class);
    } catch (ClassNotFoundException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }

  /**
   * Returns the parsed JSON schema, or null if this release lacks the message or has no valid
   * versions of it.
   */
  @Nullable Map<String, Object> schema(String message) {
    return schemaAt("common/message/" + message + ".json");
  }

  /** Like {@link #schema}, for any resource. */
  @Nullable Map<String, Object> schemaAt(String resource) {
    try (InputStream in = loader.getResourceAsStream(resource)) {
      if (in == null) {
        return null;
      }
      try (JsonParser parser = new JsonFactory().createParser(in)) {
        parser.enable(JsonParser.Feature.ALLOW_COMMENTS);
        parser.nextToken();
        // The cast is safe: the root of a schema is a JSON object.
        @SuppressWarnings("unchecked")
        Map<String, Object> schema = (Map<String, Object>) Objects.requireNonNull(value(parser));
        return "none".equals(schema.get("validVersions")) ? null : schema;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static @Nullable Object value(JsonParser parser) throws IOException {
    JsonToken token = parser.currentToken();
    if (token == JsonToken.START_OBJECT) {
      Map<String, Object> object = new LinkedHashMap<>();
      while (parser.nextToken() != JsonToken.END_OBJECT) {
        String name = parser.currentName();
        if (parser.nextToken() != JsonToken.VALUE_NULL) {
          // Skip JSON null values, as Apache Kafka's message generator does.
          object.put(name, Objects.requireNonNull(value(parser)));
        }
      }
      return object;
    }
    if (token == JsonToken.START_ARRAY) {
      List<@Nullable Object> array = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        array.add(value(parser));
      }
      return array;
    }
    return parser.getText();
  }

  /**
   * Returns Apache Kafka's generated class for an API message, consumer protocol message or
   * coordinator record.
   */
  private Class<?> generatedClass(String message) throws ClassNotFoundException {
    for (String name :
        List.of(
            "org.apache.kafka.common.message." + message + "Data",
            "org.apache.kafka.common.message." + message,
            "org.apache.kafka.coordinator.share.generated." + message,
            "org.apache.kafka.coordinator.transaction.generated." + message)) {
      if (loader.getResource(name.replace('.', '/') + ".class") != null) {
        return loader.loadClass(name);
      }
    }
    return loader.loadClass("org.apache.kafka.coordinator.group.generated." + message);
  }

  /** Deserializes a message with Apache Kafka's generated class and serializes it again. */
  byte[] reserialize(String message, short version, byte[] bytes) {
    try {
      Class<?> type = generatedClass(message);
      Object in = accessorType.getConstructor(ByteBuffer.class).newInstance(ByteBuffer.wrap(bytes));
      Object read = type.getConstructor(readableType, short.class).newInstance(in, version);
      Object cache = cacheType.getConstructor().newInstance();
      int size =
          (Integer) type.getMethod("size", cacheType, short.class).invoke(read, cache, version);
      ByteBuffer out = ByteBuffer.allocate(size);
      type.getMethod("write", writableType, cacheType, short.class)
          .invoke(
              read, accessorType.getConstructor(ByteBuffer.class).newInstance(out), cache, version);
      return out.array();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(message + " v" + version, e);
    }
  }

  private Class<?> load(String name) {
    try {
      return Class.forName(name, true, loader);
    } catch (ClassNotFoundException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }

  /** An inclusive range of versions. */
  record VersionRange(int first, int last) {
    static VersionRange of(@Nullable Object text) {
      String range = text == null ? "none" : text.toString().trim();
      if (range.equals("none")) {
        return new VersionRange(0, -1);
      }
      if (range.endsWith("+")) {
        return new VersionRange(Integer.parseInt(range.substring(0, range.length() - 1)), 9999);
      }
      int dash = range.indexOf('-');
      return dash < 0
          ? new VersionRange(Integer.parseInt(range), Integer.parseInt(range))
          : new VersionRange(
              Integer.parseInt(range.substring(0, dash)),
              Integer.parseInt(range.substring(dash + 1)));
    }

    boolean has(int version) {
      return version >= first && version <= last;
    }
  }
}
