package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.metrics.MetricRegistry;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Binds a handler to its API. The API key and the response type follow from the request record: the
 * request {@code Fetch.Request} belongs to the API named Fetch, whose response is {@code
 * Fetch.Response}.
 *
 * @param <Q> the request record
 * @param <R> the response record
 */
public record KafkaApiHandlerBinding<Q extends Record, R extends Record>(
    ApiKey api, Class<Q> requestType, Class<R> responseType, KafkaApiHandler<Q, R> handler) {
  private static final String REQUEST_SUFFIX = "$Request";

  KafkaApiHandlerBinding(Class<Q> requestType, KafkaApiHandler<Q, R> handler) {
    this(apiOf(requestType), requestType, responseTypeOf(requestType), handler);
  }

  static ApiKey apiOf(Class<?> requestType) {
    String name = requestType.getName();
    if (name.endsWith(REQUEST_SUFFIX)) {
      String message =
          name.substring(name.lastIndexOf('.') + 1, name.length() - REQUEST_SUFFIX.length());
      for (ApiKey api : ApiKey.values()) {
        if (api.displayName().equals(message)) {
          return api;
        }
      }
    }
    throw new IllegalArgumentException(name + " is not the request record of a Kafka API");
  }

  // The cast is safe: each API's message class nests one Request and one Response record, and a
  // handler of that Request always returns that Response.
  @SuppressWarnings("unchecked")
  private static <R> Class<R> responseTypeOf(Class<?> requestType) {
    String name = requestType.getName().replace(REQUEST_SUFFIX, "$Response");
    try {
      return (Class<R>) Class.forName(name, false, requestType.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(requestType.getName() + " has no response record", e);
    }
  }

  /** Returns a binding that fails each request with an error unless a condition holds. */
  KafkaApiHandlerBinding<Q, R> guarded(BooleanSupplier allowed, ErrorCode error) {
    return through((context, request, responder) -> {
      if (allowed.getAsBoolean()) {
        handler.handle(context, request, responder);
      } else {
        responder.sendError(error);
      }
    });
  }

  /** Returns a binding that shows each request to an observer first. */
  KafkaApiHandlerBinding<Q, R> observed(BiConsumer<RequestContext, Record> observer) {
    return through((context, request, responder) -> {
      observer.accept(context, request);
      handler.handle(context, request, responder);
    });
  }

  private KafkaApiHandlerBinding<Q, R> through(KafkaApiHandler<Q, R> wrapper) {
    return new KafkaApiHandlerBinding<>(
        api,
        requestType,
        responseType,
        new KafkaApiHandler<>() {
          @Override
          public void handle(
              RequestContext context, Q request, KafkaRequestResponder<R> responder) {
            wrapper.handle(context, request, responder);
          }

          @Override
          public void declareMetrics(MetricRegistry metrics) {
            handler.declareMetrics(metrics);
          }
        });
  }

  /**
   * Calls the handler with a request of this API. {@code done} receives null in place of a closed
   * connection.
   */
  public void call(RequestContext context, Record request, Consumer<@Nullable Record> done) {
    handler.handle(context, requestType.cast(request), new CallbackResponder<>(done::accept));
  }
}
