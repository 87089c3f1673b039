package io.castellan.server.lane;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Reads the failure of a future. */
public final class Failures {
  private Failures() {}

  /** Returns what was thrown, without the wrapper that a dependent stage or a wait adds. */
  public static Throwable cause(Throwable failure) {
    boolean wrapped =
        failure instanceof CompletionException || failure instanceof ExecutionException;
    return wrapped && failure.getCause() != null ? cause(failure.getCause()) : failure;
  }

  public static String message(Throwable failure) {
    return String.valueOf(cause(failure).getMessage());
  }
}
