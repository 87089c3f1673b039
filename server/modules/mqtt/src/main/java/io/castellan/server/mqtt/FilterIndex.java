package io.castellan.server.mqtt;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Finds a session's subscriptions for a topic without visiting the others, of which a hub has
 * thousands. The sorted filters serve as a trie that needs no object for each level.
 */
final class FilterIndex {
  /** So few are found faster by trying each. */
  private static final int SCANNED = 8;

  /** By the filter, a NUL and the name. A filter with dots is there with slashes for them too. */
  private final NavigableMap<String, MqttSubscription> byFilter = new TreeMap<>();

  void put(MqttSubscription subscription) {
    keys(subscription).forEach(key -> byFilter.put(key, subscription));
  }

  void remove(MqttSubscription subscription) {
    keys(subscription).forEach(byFilter::remove);
  }

  private static Stream<String> keys(MqttSubscription subscription) {
    return spellings(subscription.filter()).map(filter -> filter + '\0' + subscription.name());
  }

  private static Stream<String> spellings(String name) {
    String wide = name.replace('*', '+');
    return wide.indexOf('.') < 0 ? Stream.of(wide) : Stream.of(wide, wide.replace('.', '/'));
  }

  /** Returns at least those for which {@link MqttTopics#isRouted} holds, each once. */
  List<MqttSubscription> candidates(String topic) {
    Set<MqttSubscription> found = new LinkedHashSet<>();
    if (byFilter.size() <= SCANNED) {
      found.addAll(byFilter.values());
    } else {
      spellings(topic).forEach(name -> collect("", name.split("/", -1), 0, found));
    }
    return new ArrayList<>(found);
  }

  /** Follows the filters that begin with a prefix, which has matched the levels before this one. */
  private void collect(String prefix, String[] levels, int depth, Set<MqttSubscription> found) {
    String first = byFilter.ceilingKey(prefix);
    if (first == null || !first.startsWith(prefix)) {
      return;
    }
    found.addAll(byFilter.subMap(prefix + '#', prefix + '$').values());
    if (depth == levels.length) {
      return;
    }
    for (String level : levels[depth].equals("+") ? List.of("+") : List.of(levels[depth], "+")) {
      if (depth + 1 == levels.length) {
        found.addAll(byFilter.subMap(prefix + level + '\0', prefix + level + '\1').values());
      }
      collect(prefix + level + '/', levels, depth + 1, found);
    }
  }
}
