package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import org.jspecify.annotations.Nullable;

/**
 * Binds a handler to its API. The API key and the response type follow from the request record: the
 * request {@code Fetch.Request} belongs to the API named Fetch, whose response is {@code
 * Fetch.Response}.
 *
 * @param <Q> the request record
 * @param <R> the response record
 */
public final class KafkaApiHandlerBinding<Q extends Record, R extends Record> {
  private static final String REQUEST_SUFFIX = "$Request";

  private final ApiKey api;
  private final Class<Q> requestType;
  private final KafkaApiHandler<Q, R> handler;

  /**
   * The response class, which is loaded on first use to keep startup short. A race is harmless,
   * because every thread stores the same class.
   */
  private @Nullable Class<R> responseType;

  KafkaApiHandlerBinding(Class<Q> requestType, KafkaApiHandler<Q, R> handler) {
    this.api = apiOf(requestType);
    this.requestType = requestType;
    this.handler = handler;
  }

  private static ApiKey apiOf(Class<?> requestType) {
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

  public ApiKey api() {
    return api;
  }

  public KafkaApiHandler<Q, R> handler() {
    return handler;
  }

  /** Returns the Java record class of the request, which also defines the request's schema. */
  public Class<Q> requestType() {
    return requestType;
  }

  /** Returns the Java record class of the response, which also defines the response's schema. */
  public Class<R> responseType() {
    Class<R> type = responseType;
    if (type == null) {
      type = loadResponseType();
      responseType = type;
    }
    return type;
  }

  // The cast is safe: each API's message class nests one Request and one Response record, and a
  // handler of that Request always returns that Response.
  @SuppressWarnings("unchecked")
  private Class<R> loadResponseType() {
    String name = requestType.getName().replace(REQUEST_SUFFIX, "$Response");
    try {
      return (Class<R>) Class.forName(name, false, requestType.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(api + " has no response record", e);
    }
  }
}
