package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * A Kafka API call that has not been sent yet. It will use the highest API version that both this
 * call and the broker support.
 *
 * @param request creates the request for that version
 * @param convert turns the response into the call's result. It runs on the event loop and must copy
 *     any record batches that it keeps, because they are not valid afterwards
 * @param <R> the response record
 * @param <T> the result of the call
 */
public record KafkaCall<R extends Record, T>(
    Class<R> responseType,
    int minVersion,
    int maxVersion,
    IntFunction<Record> request,
    Function<R, T> convert) {

  /**
   * Returns a Kafka API call that sends the same request object whichever API version is
   * negotiated.
   */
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

  /** Returns a copy of this Kafka API call that uses only the given range of API versions. */
  public KafkaCall<R, T> versions(int min, int max) {
    return new KafkaCall<>(responseType, min, max, request, convert);
  }

  /** Returns a copy of this Kafka API call that uses only API version {@code min} or later. */
  public KafkaCall<R, T> since(int min) {
    return versions(min, maxVersion);
  }

  /**
   * Returns a copy of this Kafka API call that applies the given function to the result. The
   * function runs on the event loop.
   */
  public <U> KafkaCall<R, U> map(Function<T, U> next) {
    return new KafkaCall<>(responseType, minVersion, maxVersion, request, convert.andThen(next));
  }

  /**
   * Returns a copy that fails unsent unless a condition holds. The event loop checks that once it
   * has a connection, just before it writes.
   */
  public KafkaCall<R, T> onlyIf(BooleanSupplier condition) {
    IntFunction<Record> checked =
        version -> {
          if (!condition.getAsBoolean()) {
            throw new CancellationException("the request is no longer wanted");
          }
          return request.apply(version);
        };
    return new KafkaCall<>(responseType, minVersion, maxVersion, checked, convert);
  }

  public ApiKey api() {
    return responseType.getAnnotation(Api.class).value();
  }
}
