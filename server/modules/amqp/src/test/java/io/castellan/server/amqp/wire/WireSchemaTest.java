package io.castellan.server.amqp.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.peer.PeerService;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Compares all that is stored or sent with {@code wire-schema.txt}, which has what releases use.
 * Lines are added to that file, from the copy that this writes to {@code target}. The only other
 * safe edit is a field's name, which is there to show two fields of one type changing places.
 */
class WireSchemaTest {
  private final Set<String> schema = new TreeSet<>();

  @Test
  void releasedIdsAndFieldsAreUnchanged() throws Exception {
    Path classes =
        Path.of(RecordCodec.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    try (Stream<Path> files = Files.walk(classes)) {
      for (Path file : files.filter(path -> path.toString().endsWith(".class")).toList()) {
        String name =
            classes.relativize(file).toString().replace('/', '.').replaceAll(".class$", "");
        describeServices(Class.forName(name, false, getClass().getClassLoader()));
      }
    }
    describeRoot("definition", Definition.class);
    describeRoot("key", Definition.Key.class);
    Files.write(classes.resolveSibling("wire-schema.txt"), schema);

    try (InputStream released =
        requireNonNull(getClass().getResourceAsStream("/wire-schema.txt"))) {
      assertEquals(
          List.of(),
          new String(released.readAllBytes(), UTF_8)
              .lines()
              .filter(line -> !schema.contains(line))
              .toList(),
          "Released nodes rely on these. A new field must be @Tagged");
    }
    assertEquals(
        List.of(),
        schema.stream().filter(line -> line.startsWith("key#")).toList(),
        "Compaction compares the bytes of keys");
  }

  private void describeServices(Class<?> owner) throws IllegalAccessException {
    for (Field field : owner.getDeclaredFields()) {
      if (field.getType() == PeerService.class && Modifier.isStatic(field.getModifiers())) {
        field.setAccessible(true);
        String name = ((PeerService<?, ?>) field.get(null)).name();
        Type[] types = ((ParameterizedType) field.getGenericType()).getActualTypeArguments();
        describeRoot(name + ".request", types[0]);
        describeRoot(name + ".response", types[1]);
      }
    }
  }

  private void describeRoot(String path, Type type) {
    assertNotNull(WireLayout.of(type));
    assertTrue(
        schema.stream().noneMatch(line -> line.startsWith(path + " ")), path + " is used twice");
    schema.add(path + " " + describe(path, type));
  }

  /** Returns what is fixed in a type, and adds a line for each of its ids and tags. */
  private String describe(String path, Type generic) {
    if (generic instanceof ParameterizedType list) {
      return "[" + describe(path, list.getActualTypeArguments()[0]) + "]";
    }
    Class<?> type = (Class<?>) generic;
    if (type == Definition.class && !path.equals("definition")) {
      return "definition";
    } else if (type.isEnum()) {
      Stream.of(type.getEnumConstants())
          .forEach(constant -> schema.add(path + "=" + WireLayout.id((Enum<?>) constant)));
      return "enum";
    } else if (type.isSealed()) {
      WireLayout.alternatives(type)
          .forEach(kind -> describeRoot(path + ":" + WireLayout.declaredId(kind), kind));
      return "union";
    } else if (!type.isRecord() || type == FieldTable.class) {
      return type.getSimpleName();
    }
    StringJoiner fields = new StringJoiner(", ", "(", ")");
    Set<Short> tags = new HashSet<>();
    for (RecordComponent field : type.getRecordComponents()) {
      String text =
          field.getName() + " " + describe(path + "." + field.getName(), field.getGenericType());
      Tagged tagged = field.getAnnotation(Tagged.class);
      if (tagged == null) {
        fields.add(text);
      } else {
        assertTrue(tags.add(tagged.value()), type + " uses a tag twice");
        schema.add(path + "#" + tagged.value() + " " + text);
      }
    }
    return fields.toString();
  }
}
