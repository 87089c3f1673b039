package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions.Response.ApiVersion;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The versions of each API that a broker or controller accepts. Immutable. */
public final class BrokerApiVersions {
  /** Stands for this release, which accepts every version that it knows. */
  public static final BrokerApiVersions OWN =
      new BrokerApiVersions(
          Stream.of(ApiKey.values())
              .map(api -> new ApiVersion(api.id(), api.minVersion(), api.maxVersion()))
              .toList());

  private final Map<Short, ApiVersion> ranges = new HashMap<>();

  public BrokerApiVersions(List<ApiVersion> apis) {
    apis.forEach(range -> ranges.put(range.apiKey(), range));
  }

  public boolean supports(ApiKey api) {
    return ranges.containsKey(api.id());
  }

  /** Returns the accepted version that is nearest to the wanted one, or -1 if there is none. */
  public int nearest(ApiKey api, int wanted) {
    ApiVersion range = ranges.get(api.id());
    return range == null ? -1 : Math.max(range.minVersion(), Math.min(range.maxVersion(), wanted));
  }

  /** Lowers a version to the highest that is accepted. An API that is not listed sets no limit. */
  public int usableVersion(ApiKey api, int version) {
    return supports(api) ? Math.min(version, nearest(api, version)) : version;
  }

  /** Returns the highest accepted version that a call can use, or -1. */
  int choose(KafkaCall<?, ?> call) {
    int version = nearest(call.api(), call.maxVersion());
    return version >= call.minVersion() && version <= call.maxVersion() ? version : -1;
  }
}
