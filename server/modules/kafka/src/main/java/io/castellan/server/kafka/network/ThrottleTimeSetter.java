package io.castellan.server.kafka.network;

import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import org.jspecify.annotations.Nullable;

/**
 * Sets {@code throttleTimeMs} in a response. Nearly every response has this field, and handlers
 * leave it at 0. Throttling is rare enough that reflection is acceptable.
 */
final class ThrottleTimeSetter {
  private static final String FIELD_NAME = "throttleTimeMs";

  /**
   * For each response class, the helper that copies a response with a new throttle time, or null if
   * the class has no throttle time field.
   */
  private static final ClassValue<@Nullable Copier> COPIERS =
      new ClassValue<>() {
        @Override
        protected @Nullable Copier computeValue(Class<?> type) {
          return Copier.of(type);
        }
      };

  private record Copier(Constructor<?> constructor, RecordComponent[] components, int fieldIndex) {
    static @Nullable Copier of(Class<?> type) {
      RecordComponent[] components = type.getRecordComponents();
      Class<?>[] types = new Class<?>[components.length];
      int fieldIndex = -1;
      for (int i = 0; i < components.length; i++) {
        types[i] = components[i].getType();
        fieldIndex = components[i].getName().equals(FIELD_NAME) ? i : fieldIndex;
      }
      try {
        return fieldIndex < 0
            ? null
            : new Copier(type.getDeclaredConstructor(types), components, fieldIndex);
      } catch (NoSuchMethodException impossible) {
        throw new IllegalStateException(type + " has no canonical constructor", impossible);
      }
    }

    Object copy(Object response, int throttleMs) {
      Object[] values = new Object[components.length];
      try {
        for (int i = 0; i < values.length; i++) {
          values[i] = i == fieldIndex ? throttleMs : components[i].getAccessor().invoke(response);
        }
        return constructor.newInstance(values);
      } catch (ReflectiveOperationException impossible) {
        throw new IllegalStateException(
            response.getClass() + " could not be copied to set the throttle time", impossible);
      }
    }
  }

  private ThrottleTimeSetter() {}

  /**
   * Returns a copy of the response with the throttle time set, or the response itself if it has no
   * such field. Buffers are shared.
   */
  // The cast is safe, because the copy has the same class as the original response.
  @SuppressWarnings("unchecked")
  static <R extends Record> R withThrottleTime(R response, int throttleMs) {
    Copier copier = COPIERS.get(response.getClass());
    return copier == null ? response : (R) copier.copy(response, throttleMs);
  }
}
