package io.castellan.server.console.client;

import io.castellan.server.ops.UrlBuilder;

/**
 * The name of a queue, an exchange or a policy. URLs carry it in the query, because proxies decode
 * the {@code %2F} of the default vhost in a path.
 */
public record AmqpName(String vhost, String name) {
  /** What the management API calls the exchange with the empty name. */
  public static final String DEFAULT_EXCHANGE = "amq.default";

  /** Returns the name of an exchange as a listing or a message gives it. */
  public static AmqpName ofExchange(String vhost, String name) {
    return new AmqpName(vhost, name.isEmpty() ? DEFAULT_EXCHANGE : name);
  }

  /** Returns the URL of a page or an action for this name. */
  public String url(String path) {
    return UrlBuilder.withParameter(UrlBuilder.withParameter(path, "vhost", vhost), "name", name);
  }

  public String queueUrl() {
    return url("/amqp/queues/details");
  }

  public String exchangeUrl() {
    return url("/amqp/exchanges/details");
  }

  @Override
  public String toString() {
    return name + " in vhost " + vhost;
  }
}
