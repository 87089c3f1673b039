package io.castellan.server.heap;

import io.castellan.kafka.protocol.Bytes;
import io.netty.buffer.ByteBufUtil;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that immutable values hold, with compressed pointers. An object that values
 * share counts for each of them.
 */
public final class HeapSize {
  private static final int STRING_BYTES = 44;
  private static final int HEADER_BYTES = 16;
  private static final int COLLECTION_BYTES = 64;

  /** A hash or tree node. List elements count the same, because most are also in an index. */
  private static final int ELEMENT_BYTES = 40;

  /**
   * State may fill half of the heap and one response an eighth. With this weight for names, the
   * response that lists them all stays within its limit.
   */
  private static final int LISTED_WEIGHT = 4;

  private static final ClassValue<List<Method>> ACCESSORS =
      new ClassValue<>() {
        @Override
        protected List<Method> computeValue(Class<?> type) {
          List<Method> accessors =
              Arrays.stream(type.getRecordComponents())
                  .filter(component -> !component.getType().isPrimitive())
                  .map(RecordComponent::getAccessor)
                  .toList();
          accessors.forEach(accessor -> accessor.setAccessible(true));
          return accessors;
        }
      };

  private HeapSize() {}

  public static long ofString(@Nullable String text) {
    if (text == null) {
      return 0;
    }
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) > 0xFF) {
        return STRING_BYTES + 2L * text.length();
      }
    }
    return STRING_BYTES + (long) text.length();
  }

  /** Returns what to count for a name that a request such as ListGroups returns with all others. */
  public static long ofListedName(String name) {
    return STRING_BYTES + (long) LISTED_WEIGHT * ByteBufUtil.utf8Bytes(name);
  }

  /** Returns the size of a tree of records, collections, maps, strings and byte strings. */
  public static long of(@Nullable Object value) {
    if (value == null || value instanceof Enum) {
      return 0;
    }
    if (value instanceof String text) {
      return ofString(text);
    }
    if (value instanceof Bytes bytes) {
      return 2L * HEADER_BYTES + bytes.size();
    }
    long size = COLLECTION_BYTES;
    if (value instanceof Collection<?> elements) {
      for (Object element : elements) {
        size += ELEMENT_BYTES + of(element);
      }
      return size;
    }
    if (value instanceof Map<?, ?> map) {
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        size += ELEMENT_BYTES + of(entry.getKey()) + of(entry.getValue());
      }
      return size;
    }
    return value instanceof Record record ? ofRecord(record) : HEADER_BYTES;
  }

  private static long ofRecord(Record record) {
    long size = 2L * HEADER_BYTES;
    try {
      for (Method accessor : ACCESSORS.get(record.getClass())) {
        size += of(accessor.invoke(record));
      }
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("Cannot read " + record.getClass(), e);
    }
    return size;
  }
}
