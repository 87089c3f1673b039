package io.castellan.server.console.alerts;

import org.jspecify.annotations.Nullable;

/** A way to deliver notifications. One thread sends, and any thread may close. */
interface AlertChannel extends AutoCloseable {
  /**
   * Why a notification was not delivered.
   *
   * @param reason contains no secret
   */
  record Failure(String reason, boolean retriable) {}

  /** Returns the receiver as a log line names it, such as {@code the webhook}. */
  String receiver();

  /** Returns the config keys to check after a failure. */
  String keys();

  /** Makes one attempt. Returns the failure, or null on success. */
  @Nullable Failure send(AlertNotification notification);

  @Override
  default void close() {}
}
