package io.castellan.server.kafka.network;

import java.lang.reflect.RecordComponent;
import java.util.List;

/**
 * Caches the components of record classes. The JDK looks them up anew in each call, which takes
 * seconds for the entries of a large request.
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
