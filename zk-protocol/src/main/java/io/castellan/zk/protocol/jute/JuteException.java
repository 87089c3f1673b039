package io.castellan.zk.protocol.jute;

/**
 * Thrown when Jute data is malformed: an invalid length, a truncated record or an out-of-range
 * value.
 *
 * <p>The message has the form {@code field: value (expected: condition)}. The caller decides
 * whether to close the connection, return an error or report a corrupt file.
 */
public final class JuteException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public JuteException(String message) {
    super(message);
  }

  /**
   * Returns an exception for an invalid value.
   *
   * @param field the field, or a property of it such as {@code path length}
   * @param expected the violated condition, such as {@code <= 8}
   */
  public static JuteException of(String field, long value, String expected) {
    return new JuteException(field + ": " + value + " (expected: " + expected + ")");
  }
}
