package io.castellan.server.logging;

import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import org.jspecify.annotations.Nullable;

/**
 * A stack trace whose exception messages, including those of the causes, are escaped and truncated
 * to a maximum length.
 */
final class SanitizedThrowable implements IThrowableProxy {
  private final IThrowableProxy original;
  private final @Nullable String message;
  private final @Nullable SanitizedThrowable cause;
  private final SanitizedThrowable[] suppressed;
  private final boolean changed;

  SanitizedThrowable(IThrowableProxy original, int maxChars) {
    this.original = original;
    String text = original.getMessage();
    message = text == null ? null : LogMessageEscaper.escapeAndShorten(text, maxChars);
    cause =
        original.getCause() == null ? null : new SanitizedThrowable(original.getCause(), maxChars);
    boolean differs = (text != null && !text.equals(message)) || (cause != null && cause.changed);
    IThrowableProxy[] others = original.getSuppressed();
    suppressed = new SanitizedThrowable[others == null ? 0 : others.length];
    for (int i = 0; i < suppressed.length; i++) {
      suppressed[i] = new SanitizedThrowable(others[i], maxChars);
      differs |= suppressed[i].changed;
    }
    changed = differs;
  }

  /**
   * Returns whether any message in the exception chain had to be shortened, or had control
   * characters escaped.
   */
  boolean isChanged() {
    return changed;
  }

  @Override
  public @Nullable String getMessage() {
    return message;
  }

  @Override
  public String getClassName() {
    return original.getClassName();
  }

  @Override
  public StackTraceElementProxy[] getStackTraceElementProxyArray() {
    return original.getStackTraceElementProxyArray();
  }

  @Override
  public int getCommonFrames() {
    return original.getCommonFrames();
  }

  @Override
  public @Nullable IThrowableProxy getCause() {
    return cause;
  }

  @Override
  public IThrowableProxy[] getSuppressed() {
    return suppressed.clone();
  }

  @Override
  public boolean isCyclic() {
    return original.isCyclic();
  }
}
