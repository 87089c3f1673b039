package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the error codes in a response for {@code ErrorsPerSec}. As in Apache Kafka, every error
 * code field counts, whether it belongs to the response, a topic or a partition. The fields are
 * found by reflection once per record class, and counting allocates nothing.
 */
final class ResponseErrorCounter {
  private static final Set<String> ERROR_FIELDS = Set.of("errorCode", "partitionErrorCode");

  /**
   * Caches, for each response class, the fields in which to look for errors: error code fields, and
   * lists whose elements contain error codes.
   */
  private static final ClassValue<VersionedField[]> FIELDS =
      new ClassValue<>() {
        @Override
        protected VersionedField[] computeValue(Class<?> type) {
          List<VersionedField> fields = new ArrayList<>();
          for (RecordComponent component : type.getRecordComponents()) {
            if (ERROR_FIELDS.contains(component.getName()) || hasNestedErrors(component)) {
              fields.add(VersionedField.of(component));
            }
          }
          return fields.toArray(new VersionedField[0]);
        }

        private boolean hasNestedErrors(RecordComponent component) {
          return component.getGenericType() instanceof ParameterizedType list
              && list.getActualTypeArguments()[0] instanceof Class<?> element
              && element.isRecord()
              && get(element).length > 0;
        }
      };

  private record VersionedField(Field field, int minVersion, int maxVersion) {
    static VersionedField of(RecordComponent component) {
      Since since = component.getAnnotation(Since.class);
      Until until = component.getAnnotation(Until.class);
      try {
        Field field = component.getDeclaringRecord().getDeclaredField(component.getName());
        field.setAccessible(true);
        return new VersionedField(
            field,
            since == null ? 0 : since.value(),
            until == null ? Integer.MAX_VALUE : until.value() - 1);
      } catch (NoSuchFieldException impossible) {
        throw new IllegalStateException(component + " has no field", impossible);
      }
    }
  }

  private ResponseErrorCounter() {}

  /**
   * Adds each error in a response to {@code errors}.
   *
   * @return the number of error codes that are {@code NONE}
   */
  static int count(Object message, int version, Map<ErrorCode, LongAdder> errors) {
    int successes = 0;
    try {
      for (VersionedField entry : FIELDS.get(message.getClass())) {
        if (version < entry.minVersion || version > entry.maxVersion) {
          continue;
        }
        if (entry.field.getType() == short.class) {
          successes += count(entry.field.getShort(message), errors);
        } else if (entry.field.get(message) instanceof List<?> list) {
          for (int i = 0; i < list.size(); i++) {
            successes +=
                list instanceof ResponseErrorCodeAccessor lazy
                    ? count(lazy.errorCode(i), errors)
                    : count(list.get(i), version, errors);
          }
        }
      }
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException(message.getClass() + " cannot be read", impossible);
    }
    return successes;
  }

  private static int count(short code, Map<ErrorCode, LongAdder> errors) {
    if (code == ErrorCode.NONE.code()) {
      return 1;
    }
    errors.computeIfAbsent(ErrorCode.forCode(code), error -> new LongAdder()).increment();
    return 0;
  }
}
