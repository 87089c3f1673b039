package io.castellan.server.config.dynamic;

import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.Settings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The configs to try when a listener's dynamic security config is unusable. Each takes some values
 * from server.properties instead, the fewest first.
 *
 * <p>A value that decides who may connect is only given up if it is malformed, and so was never in
 * effect. One that depends on a file, a service or a plugin may have been, and the static value
 * could admit more. The trust store is such a value too; the caller must narrow its substitute.
 */
public final class ListenerFallbacks {
  private static final String CLIENT_AUTH = "ssl.client.auth";
  private static final int MAX_GROUPS = 12;
  private static final int MAX_FALLBACKS = 64;

  private ListenerFallbacks() {}

  /**
   * Returns the alternatives to a listener's dynamic entries, in the order in which to try them.
   */
  public static List<Map<String, String>> of(Map<String, String> entries) {
    boolean external =
        entries.entrySet().stream()
            .anyMatch(entry ->
                entry.getKey().contains("sasl.") && isExternal(entry.getKey() + entry.getValue()));
    Map<String, List<String>> byGroup = new TreeMap<>();
    for (String name : entries.keySet()) {
      String group = group(name, external);
      if (group != null) {
        byGroup.computeIfAbsent(group, any -> new ArrayList<>()).add(name);
      }
    }
    List<List<String>> groups = byGroup.values().stream().limit(MAX_GROUPS).toList();
    return IntStream.range(1, 1 << groups.size())
        .boxed()
        .sorted(Comparator.comparingInt(Integer::bitCount))
        .limit(MAX_FALLBACKS)
        .map(subset -> without(entries, groups, subset))
        .toList();
  }

  private static boolean isExternal(String text) {
    return text.matches("(?is).*(\\$\\{|oauthbearer|gssapi).*");
  }

  /** Returns the name of the keys that fall back together, or null if this one never does. */
  private static @Nullable String group(String name, boolean externalSasl) {
    String key = Settings.withoutListener(name);
    if (DynamicBrokerConfigKeys.isStoreKey(name)) {
      return isTrustKey(name) ? "trust store" : "key store";
    }
    boolean malformed =
        key.startsWith("ssl.")
            || key.startsWith("connection")
            || (key.startsWith("sasl.") && !externalSasl);
    return malformed && !key.endsWith(".class") ? name : null;
  }

  /** Returns whether a key configures a trust store. */
  public static boolean isTrustKey(String name) {
    return Settings.withoutListener(name).startsWith("ssl.truststore.");
  }

  private static Map<String, String> without(
      Map<String, String> entries, List<List<String>> groups, int subset) {
    Map<String, String> kept = new TreeMap<>(entries);
    for (int i = 0; i < groups.size(); i++) {
      for (String name : (subset & 1 << i) == 0 ? List.<String>of() : groups.get(i)) {
        if (name.endsWith(CLIENT_AUTH)) {
          kept.put(name, "required");
        } else {
          kept.remove(name);
        }
      }
    }
    return kept;
  }
}
