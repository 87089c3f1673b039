package io.castellan.server.console.client;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * A Kafka request that has not been sent yet. It is sent in the highest version of its range that
 * the broker supports.
 *
 * @param request creates the request for that version
 * @param convert turns the response into the call's result. It runs on the event loop, where the
 *     record batches of a Fetch response are still valid, and must copy those that it keeps
 * @param <R> the response record
 * @param <T> the result of the call
 */
public record KafkaCall<R extends Record, T>(
    Class<R> responseType,
    int minVersion,
    int maxVersion,
    IntFunction<Record> request,
    Function<R, T> convert) {

  /** Returns a call whose request is the same in every version. */
  public static <R extends Record> KafkaCall<R, R> of(Record request, Class<R> responseType) {
    return byVersion(version -> request, responseType);
  }

  /** Returns a call that builds its request for the negotiated API version. */
  public static <R extends Record> KafkaCall<R, R> byVersion(
      IntFunction<Record> request, Class<R> responseType) {
    ApiKey api = responseType.getAnnotation(Api.class).value();
    return new KafkaCall<>(
        responseType, api.minVersion(), api.maxVersion(), request, Function.identity());
  }

  /** Returns this call, limited to a range of versions. */
  public KafkaCall<R, T> versions(int min, int max) {
    return new KafkaCall<>(responseType, min, max, request, convert);
  }

  /** Returns this call, limited to the versions from {@code min} on. */
  public KafkaCall<R, T> since(int min) {
    return versions(min, maxVersion);
  }

  /** Returns this call with a conversion of its result, which runs on the event loop. */
  public <U> KafkaCall<R, U> map(Function<T, U> next) {
    return new KafkaCall<>(responseType, minVersion, maxVersion, request, convert.andThen(next));
  }

  ApiKey api() {
    return responseType.getAnnotation(Api.class).value();
  }
}
