package io.castellan.server.zk.admin;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The response of an AdminServer command.
 *
 * @param status the HTTP status; most command errors use 200 with an error message
 * @param keys the command's JSON fields, in order
 * @param error the error message, or null
 * @param headers additional HTTP headers
 * @param file a file to send instead of the JSON fields, or null
 */
record CommandAnswer(
    int status,
    Map<String, @Nullable Object> keys,
    @Nullable String error,
    Map<String, String> headers,
    @Nullable Path file) {
  static final int OK = 200;
  static final int FAILED = 500;
  private static final Logger log = LoggerFactory.getLogger(CommandAnswer.class);

  /**
   * Runs a read-only query and returns its fields. An exception becomes an error response, because
   * it would stop the server if it reached a lane.
   */
  static CommandAnswer lookedUp(Supplier<Map<String, @Nullable Object>> keys) {
    try {
      return of(keys.get());
    } catch (RuntimeException e) {
      log.error("AdminServer command failed", e);
      return failed();
    }
  }

  /** Returns the response for an unexpected exception, which the caller has logged. */
  static CommandAnswer failed() {
    return error(FAILED, "The command failed; see the server log");
  }

  static CommandAnswer of(Map<String, @Nullable Object> keys) {
    return new CommandAnswer(OK, keys, null, Map.of(), null);
  }

  static CommandAnswer of(String key, @Nullable Object value) {
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    keys.put(key, value);
    return of(keys);
  }

  static CommandAnswer done() {
    return of(new LinkedHashMap<>());
  }

  static CommandAnswer error(String error) {
    return error(OK, error);
  }

  static CommandAnswer error(int status, @Nullable String error) {
    return new CommandAnswer(status, new LinkedHashMap<>(), error, Map.of(), null);
  }
}
