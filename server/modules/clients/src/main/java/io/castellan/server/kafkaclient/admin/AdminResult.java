package io.castellan.server.kafkaclient.admin;

import org.jspecify.annotations.Nullable;

/** What a broker has returned. After a failure, the value is empty or incomplete. */
public record AdminResult<T>(T value, AdminError error) {
  static <T> AdminResult<T> of(T value, short errorCode, @Nullable String message) {
    return new AdminResult<>(value, AdminError.of(errorCode, message));
  }

  /** Returns the value, or throws as {@link AdminError#check} does. */
  public T orThrow(String attempt) {
    error.check(attempt);
    return value;
  }
}
