package io.castellan.server.kafka;

import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import org.jspecify.annotations.Nullable;

/**
 * Sets {@code throttleTimeMs} in a response. Nearly every response has this field, and handlers
 * leave it at 0. Throttling is rare enough that reflection is acceptable.
 */
final class ToldThrottle {
  private static final String FIELD = "throttleTimeMs";

  /** Caches a copier per response class, or null if the class has no throttle time field. */
  private static final ClassValue<@Nullable Copier> COPIERS =
      new ClassValue<>() {
        @Override
        protected @Nullable Copier computeValue(Class<?> type) {
          return Copier.of(type);
        }
      };

  private record Copier(Constructor<?> constructor, RecordComponent[] components, int field) {
    static @Nullable Copier of(Class<?> type) {
      RecordComponent[] components = type.getRecordComponents();
      Class<?>[] types = new Class<?>[components.length];
      int field = -1;
      for (int i = 0; i < components.length; i++) {
        types[i] = components[i].getType();
        field = components[i].getName().equals(FIELD) ? i : field;
      }
      try {
        return field < 0 ? null : new Copier(type.getDeclaredConstructor(types), components, field);
      } catch (NoSuchMethodException impossible) {
        throw new IllegalStateException(type + " has no canonical constructor", impossible);
      }
    }

    Object copy(Object response, int throttleMs) {
      Object[] values = new Object[components.length];
      try {
        for (int i = 0; i < values.length; i++) {
          values[i] = i == field ? throttleMs : components[i].getAccessor().invoke(response);
        }
        return constructor.newInstance(values);
      } catch (ReflectiveOperationException impossible) {
        throw new IllegalStateException(
            response.getClass() + " could not be copied to set the throttle time", impossible);
      }
    }
  }

  private ToldThrottle() {}

  /**
   * Returns a copy of the response with the throttle time set, or the response itself if it has no
   * such field. Buffers are shared.
   */
  @SuppressWarnings("unchecked") // A copy has the same class as its source.
  static <R extends Record> R in(R response, int throttleMs) {
    Copier copier = COPIERS.get(response.getClass());
    return copier == null ? response : (R) copier.copy(response, throttleMs);
  }
}
