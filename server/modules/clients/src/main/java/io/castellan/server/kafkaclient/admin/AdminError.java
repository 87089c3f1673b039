package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafkaclient.ClusterException;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The error of an admin request or of one of its resources, which may be {@code NONE}. */
public record AdminError(ErrorCode code, @Nullable String message) {
  public static final AdminError NONE = new AdminError(ErrorCode.NONE, null);

  private static final AdminError OMITTED =
      new AdminError(ErrorCode.UNKNOWN_SERVER_ERROR, "the response has no result for it");

  public static AdminError of(short code, @Nullable String message) {
    return new AdminError(ErrorCode.forCode(code), message);
  }

  /** Returns the first failure of some results, or {@link #NONE}. */
  public static AdminError first(Map<?, AdminError> results) {
    return results.values().stream().reduce(NONE, AdminError::or);
  }

  /** Returns a result for each resource of a request. One that the response omits has failed. */
  static <K> Map<K, AdminError> complete(
      Collection<K> asked, Map<K, AdminError> answered, AdminError ofRequest) {

    Map<K, AdminError> results = new LinkedHashMap<>();
    asked.forEach(key -> results.put(key, ofRequest.or(answered.getOrDefault(key, OMITTED))));
    return results;
  }

  static <K, R> Map<K, AdminError> byKey(
      Collection<K> asked, List<R> results, Function<R, K> key, Function<R, AdminError> error) {
    Map<K, AdminError> answered = new HashMap<>();
    results.forEach(result -> answered.put(key.apply(result), error.apply(result)));
    return complete(asked, answered, NONE);
  }

  /** Returns the result of a request for one resource. */
  static <R> AdminError only(List<R> results, Function<R, AdminError> error) {
    return results.isEmpty() ? OMITTED : error.apply(results.get(0));
  }

  public boolean failed() {
    return code != ErrorCode.NONE;
  }

  public boolean is(ErrorCode... codes) {
    return List.of(codes).contains(code);
  }

  /** Takes some errors for success. */
  public AdminError ignoring(ErrorCode... codes) {
    return is(codes) ? NONE : this;
  }

  /** Returns this if it is a failure, and otherwise the other. */
  public AdminError or(AdminError other) {
    return failed() ? this : other;
  }

  /** Returns a sentence for the user. The attempt follows "Cannot": {@code create topic orders}. */
  public String describe(String attempt) {
    return ClusterException.describe(code.code(), message, attempt);
  }

  /** Returns a failure as an exception, whose message is that of {@link #describe}. */
  public ClusterException toException(String attempt) {
    return ClusterException.of(code.code(), message, attempt);
  }

  /** Throws a failure as a {@link ClusterException}. */
  public void check(String attempt) {
    ClusterException.check(code.code(), message, attempt);
  }
}
