package io.castellan.server.kafka.network;

import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Shortens the error messages of a response. Many quote a string of the request, which may itself
 * have the greatest length that the protocol allows.
 */
final class ErrorTruncator {
  private static final Set<String> FIELDS = Set.of("errorMessage", "statusDetail");

  /** A character takes up to three bytes. */
  private static final int MAX_CHARS = Short.MAX_VALUE / 3;

  private ErrorTruncator() {}

  @SuppressWarnings("unchecked") // The copy has the class of the original.
  static <R extends Record> R truncate(R struct) {
    List<RecordComponent> components = RecordComponents.of(struct);
    Class<?>[] types = new Class<?>[components.size()];
    @Nullable Object[] values = new @Nullable Object[components.size()];
    try {
      for (int i = 0; i < values.length; i++) {
        RecordComponent component = components.get(i);
        types[i] = component.getType();
        values[i] = truncate(component.getName(), component.getAccessor().invoke(struct));
      }
      return (R) struct.getClass().getConstructor(types).newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException("Cannot copy " + struct.getClass(), e);
    }
  }

  private static @Nullable Object truncate(String field, @Nullable Object value) {
    if (value instanceof List<?> list) {
      return list.stream().map(element -> truncate(field, element)).toList();
    } else if (value instanceof String text
        && text.length() > MAX_CHARS
        && FIELDS.contains(field)) {
      return text.substring(0, MAX_CHARS);
    }
    return value instanceof Record struct ? truncate(struct) : value;
  }
}
