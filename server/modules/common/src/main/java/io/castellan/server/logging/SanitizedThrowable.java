package io.castellan.server.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import ch.qos.logback.classic.spi.ThrowableProxy;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A stack trace whose exception messages, including those of the causes, are escaped and truncated
 * to a maximum length.
 */
public final class SanitizedThrowable implements IThrowableProxy {
  private final IThrowableProxy original;
  private final @Nullable String message;
  private final @Nullable String overridingMessage;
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
    // A stack trace starts with toString(), which may say more than the message.
    String line = original.getOverridingMessage();
    overridingMessage = line == null ? null : LogMessageEscaper.escapeAndShorten(line, maxChars);
    differs |= !Objects.equals(line, overridingMessage);
    IThrowableProxy[] others = original.getSuppressed();
    suppressed = new SanitizedThrowable[others == null ? 0 : others.length];
    for (int i = 0; i < suppressed.length; i++) {
      suppressed[i] = new SanitizedThrowable(others[i], maxChars);
      differs |= suppressed[i].changed;
    }
    changed = differs;
  }

  /**
   * Returns the exception of an event from {@link LogBridge}, for a library that takes no proxy.
   */
  public static @Nullable Throwable thrownBy(ILoggingEvent event) {
    if (!(event.getThrowableProxy() instanceof SanitizedThrowable trace)) {
      return null;
    }
    return !trace.changed && trace.original instanceof ThrowableProxy proxy
        ? proxy.getThrowable()
        : new Copy(trace);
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
  public @Nullable String getOverridingMessage() {
    return overridingMessage;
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

  /** Prints as the unescaped throwable would, but with the escaped messages. */
  @SuppressWarnings("OverrideThrowableToString")
  private static final class Copy extends Exception {
    private static final long serialVersionUID = 1L;
    private final String firstLine;

    Copy(SanitizedThrowable trace) {
      super(trace.message, trace.cause == null ? null : new Copy(trace.cause));
      firstLine =
          Objects.requireNonNullElse(
              trace.overridingMessage, trace.getClassName() + ": " + trace.message);
      setStackTrace(
          Stream.of(trace.getStackTraceElementProxyArray())
              .map(StackTraceElementProxy::getStackTraceElement)
              .toArray(StackTraceElement[]::new));
      Stream.of(trace.suppressed).map(Copy::new).forEach(this::addSuppressed);
    }

    @Override
    public String toString() {
      return firstLine;
    }
  }
}
