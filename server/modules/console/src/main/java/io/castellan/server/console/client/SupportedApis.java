package io.castellan.server.console.client;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;

/** Finds out which Kafka APIs a cluster supports. It uses ApiVersions, which needs no ACL. */
public final class SupportedApis {
  private SupportedApis() {}

  /** Returns whether any one broker of the cluster lists the API in its ApiVersions response. */
  public static boolean include(KafkaClusterClient kafka, ApiKey api) {
    // A broker records the client software name from the latest ApiVersions request on a
    // connection. This request must therefore carry the console's software name too.
    return kafka
        .sendToAnyBroker(
            UnsentKafkaApiCall.of(
                    NegotiatingBrokerConnection.apiVersionsRequest(), ApiVersions.Response.class)
                .versions(0, NegotiatingBrokerConnection.API_VERSIONS_WITH_SOFTWARE))
        .apiKeys()
        .stream()
        .anyMatch(range -> range.apiKey() == api.id());
  }
}
