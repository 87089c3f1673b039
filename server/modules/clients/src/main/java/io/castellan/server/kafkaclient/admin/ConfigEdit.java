package io.castellan.server.kafkaclient.admin;

import org.jspecify.annotations.Nullable;

/** Sets a config key, or deletes it if the value is null. */
public record ConfigEdit(String key, @Nullable String value) {
  /** Returns an edit for which an empty value deletes the key. */
  public static ConfigEdit setOrDelete(String key, String value) {
    return new ConfigEdit(key, value.isEmpty() ? null : value);
  }
}
