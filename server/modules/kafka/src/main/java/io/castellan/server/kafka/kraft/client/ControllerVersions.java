package io.castellan.server.kafka.kraft.client;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import java.util.EnumMap;
import java.util.Map;

/** The versions of each API that a controller accepts. */
public record ControllerVersions(Map<ApiKey, ApiVersions.Response.ApiVersion> ranges) {
  /** Stands for this release's controller, which accepts every version. */
  static final ControllerVersions OWN = new ControllerVersions(Map.of());

  static ControllerVersions of(ApiVersions.Response response) {
    Map<ApiKey, ApiVersions.Response.ApiVersion> ranges = new EnumMap<>(ApiKey.class);
    for (ApiKey api : ApiKey.values()) {
      ranges.put(
          api,
          response.apiKeys().stream()
              .filter(range -> range.apiKey() == api.id())
              .findAny()
              .orElse(new ApiVersions.Response.ApiVersion(api.id(), (short) -1, (short) -1)));
    }
    return new ControllerVersions(ranges);
  }

  /** Returns the accepted version that is nearest to the wanted one, or -1 if there is none. */
  public int nearest(ApiKey api, int wanted) {
    ApiVersions.Response.ApiVersion range = ranges.get(api);
    return range == null
        ? wanted
        : Math.max(range.minVersion(), Math.min(range.maxVersion(), wanted));
  }
}
