package io.castellan.server.kafka;

import io.castellan.kafka.protocol.ApiKey;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps each API to its handler and supported versions. ApiVersions responses are built from this
 * registry.
 *
 * <p>Handlers are registered while the broker is assembled. Once a listener is open, the only
 * allowed change is to lower an advertised version.
 */
public final class ApiTable {

  /**
   * A registered API with its handler and statistics.
   *
   * @param minVersion the lowest supported version, inclusive
   * @param maxVersion the highest supported version, inclusive
   * @param counts the number of requests per version
   */
  public record Served(
      Handler<?, ?> handler,
      short minVersion,
      short maxVersion,
      VersionCounts counts,
      AnswerTimes times) {

    public ApiKey api() {
      return handler.api();
    }

    /** Returns the number of requests received with a supported version. */
    public long count(int version) {
      return counts.of(version);
    }

    /** Returns whether the version is supported. */
    public boolean serves(int version) {
      return version >= minVersion && version <= maxVersion;
    }
  }

  private final Map<ApiKey, Served> table = new EnumMap<>(ApiKey.class);

  private final Map<ApiKey, Short> withheld = new ConcurrentHashMap<>();

  /** Registers a handler for every version that the protocol module supports. */
  public void serve(Handler<?, ?> handler) {
    serve(handler, handler.api().minVersion(), handler.api().maxVersion());
  }

  /**
   * Registers a handler for a range of versions.
   *
   * @param minVersion the lowest version, inclusive
   * @param maxVersion the highest version, inclusive
   */
  public void serve(Handler<?, ?> handler, int minVersion, int maxVersion) {
    ApiKey api = handler.api();
    if (minVersion > maxVersion || !api.serves(minVersion) || !api.serves(maxVersion)) {
      throw new IllegalArgumentException(
          String.format(
              "Cannot register %s versions %d-%d: the protocol module supports %d-%d",
              api, minVersion, maxVersion, api.minVersion(), api.maxVersion()));
    }
    Served served =
        new Served(
            handler,
            (short) minVersion,
            (short) maxVersion,
            new VersionCounts(minVersion, maxVersion),
            new AnswerTimes());
    if (table.putIfAbsent(api, served) != null) {
      throw new IllegalArgumentException(api + " already has a handler");
    }
  }

  /**
   * Stops advertising versions above {@code maxVersion}. Clients that already use a higher version
   * are still served.
   *
   * @return true if the API was not capped before
   */
  public boolean withholdAbove(ApiKey api, int maxVersion) {
    return withheld.put(api, (short) maxVersion) == null;
  }

  /**
   * Returns the highest advertised version, which is below the minimum version if the API is not
   * advertised.
   */
  public short lastOffered(Served served) {
    return withheld.getOrDefault(served.api(), served.maxVersion());
  }

  /** Returns the entry for an API, or null if it has no handler. */
  public @Nullable Served find(ApiKey api) {
    return table.get(api);
  }

  /** Returns all registered APIs in ascending key order. */
  public Collection<Served> served() {
    return Collections.unmodifiableCollection(table.values());
  }
}
