package io.castellan.server.kafka.network;

import java.lang.reflect.RecordComponent;
import java.util.List;

/**
 * Caches {@link Class#getRecordComponents}, the fields of a Java record. The JDK does not, so
 * calling it for each entry of a large request takes seconds.
 */
final class RecordComponents {
  private static final ClassValue<List<RecordComponent>> CACHE =
      new ClassValue<>() {
        @Override
        protected List<RecordComponent> computeValue(Class<?> type) {
          return List.of(type.getRecordComponents());
        }
      };

  private RecordComponents() {}

  static List<RecordComponent> of(Record struct) {
    return CACHE.get(struct.getClass());
  }
}
