package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerResponseCallback;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The highest version of each API that another broker supports. Apache Kafka chooses request
 * versions from {@code inter.broker.protocol.version} alone. Castellan also sends ApiVersions, so
 * it works with older brokers even if that config is not set.
 *
 * @param maxVersions the highest version by API; an absent API is not supported
 */
public record BrokerApiVersions(Map<ApiKey, Integer> maxVersions) {

  /** Sends ApiVersions to a broker. Both callbacks run on the client's event loop. */
  public static void fetch(
      BrokerClient client, Consumer<BrokerApiVersions> onSuccess, Consumer<String> onError) {
    client.send(
        ApiKey.API_VERSIONS,
        0,
        new ApiVersions.Request("", "", null, -1),
        ApiVersions.Response.class,
        new BrokerResponseCallback<ApiVersions.Response>() {
          @Override
          public void onResponse(ApiVersions.Response response) {
            Map<ApiKey, Integer> maxVersions = new EnumMap<>(ApiKey.class);
            for (ApiVersions.Response.ApiVersion api : response.apiKeys()) {
              ApiKey key = ApiKey.forId(api.apiKey());
              if (key != null) {
                maxVersions.put(key, (int) api.maxVersion());
              }
            }
            onSuccess.accept(new BrokerApiVersions(maxVersions));
          }

          @Override
          public void onFailure(String reason) {
            onError.accept(reason);
          }
        });
  }

  /**
   * Returns the lower of the given API version and the highest version that the other broker
   * supports, if that is known.
   */
  public int usableVersion(ApiKey api, int version) {
    return Math.min(version, maxVersions.getOrDefault(api, version));
  }
}
