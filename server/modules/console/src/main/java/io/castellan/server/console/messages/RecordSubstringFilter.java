package io.castellan.server.console.messages;

import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.search.AbstractSearchProcessorFactory;
import io.netty.buffer.search.SearchProcessor;
import io.netty.buffer.search.SearchProcessorFactory;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Selects records by substrings of their key, value and headers, ignoring the case of ASCII
 * letters. It compares UTF-8 bytes in linear time, so it also finds text inside binary data.
 */
final class RecordSubstringFilter {
  static final RecordSubstringFilter ALL = new RecordSubstringFilter(null, null, null);

  private final @Nullable SearchProcessorFactory key;
  private final @Nullable SearchProcessorFactory value;
  private final @Nullable SearchProcessorFactory header;

  /**
   * Creates a filter. A record must contain every substring that is not null.
   *
   * @param header a substring of one header, written as {@code name=value}
   */
  RecordSubstringFilter(@Nullable String key, @Nullable String value, @Nullable String header) {
    this.key = compile(key);
    this.value = compile(value);
    this.header = compile(header);
  }

  boolean matches(Record record) {
    return (key == null || contains(record.key(), key))
        && (value == null || contains(record.value(), value))
        && (header == null || hasHeader(record, header));
  }

  private static boolean hasHeader(Record record, SearchProcessorFactory substring) {
    for (RecordHeader candidate : ScanEntry.headersOf(record)) {
      byte[] name = (candidate.key() + "=").getBytes(StandardCharsets.UTF_8);
      byte[] content = candidate.value();
      if (contains(
          content == null ? Unpooled.wrappedBuffer(name) : Unpooled.wrappedBuffer(name, content),
          substring)) {
        return true;
      }
    }
    return false;
  }

  private static boolean contains(@Nullable ByteBuf bytes, SearchProcessorFactory substring) {
    SearchProcessor search = substring.newSearchProcessor();
    return bytes != null && bytes.forEachByte(b -> search.process(toLowerCase(b))) >= 0;
  }

  private static @Nullable SearchProcessorFactory compile(@Nullable String substring) {
    if (substring == null) {
      return null;
    }
    byte[] bytes = substring.getBytes(StandardCharsets.UTF_8);
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = toLowerCase(bytes[i]);
    }
    return AbstractSearchProcessorFactory.newKmpSearchProcessorFactory(bytes);
  }

  private static byte toLowerCase(byte b) {
    return b >= 'A' && b <= 'Z' ? (byte) (b + ('a' - 'A')) : b;
  }
}
