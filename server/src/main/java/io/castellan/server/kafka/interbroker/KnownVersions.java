package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The highest version of each API that another broker supports. Apache Kafka relies only on {@code
 * inter.broker.protocol.version}. Castellan also sends ApiVersions, so it works with older brokers
 * even if that config is not set.
 *
 * @param maxVersions the highest version by API; an absent API is not supported
 */
public record KnownVersions(Map<ApiKey, Integer> newest) {

  /** Sends ApiVersions to a broker. Both callbacks run on the client's event loop. */
  public static void ask(BrokerLink link, Consumer<KnownVersions> known, Consumer<String> failed) {
    link.send(
        ApiKey.API_VERSIONS,
        0,
        new ApiVersions.Request("", "", null, -1),
        ApiVersions.Response.class,
        new Reply<ApiVersions.Response>() {
          @Override
          public void onAnswer(ApiVersions.Response answer) {
            Map<ApiKey, Integer> newest = new EnumMap<>(ApiKey.class);
            for (ApiVersions.Response.ApiVersion api : answer.apiKeys()) {
              ApiKey key = ApiKey.forId(api.apiKey());
              if (key != null) {
                newest.put(key, (int) api.maxVersion());
              }
            }
            known.accept(new KnownVersions(newest));
          }

          @Override
          public void onFailure(String reason) {
            failed.accept(reason);
          }
        });
  }

  /** Returns the given version, lowered to the other broker's maximum if it has one. */
  public int atMost(ApiKey api, int version) {
    return Math.min(version, newest.getOrDefault(api, version));
  }
}
