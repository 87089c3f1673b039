package io.castellan.compat.tier;

import io.castellan.testing.Await;
import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A look into a remote store, in Aiven's layout or that of Apache's LocalTieredStorage. */
interface Store {
  Pattern SEGMENT = Pattern.compile("/(\\d{20})-[\\w-]{22}\\.log$");

  /** Returns the size of each object, by key. */
  Map<String, Long> objects();

  static Store directory(Path root) {
    return () -> {
      Map<String, Long> objects = new TreeMap<>();
      collect(root, root.toFile(), objects);
      return objects;
    };
  }

  /** Uses {@link File}, which tolerates files that are deleted during the walk. */
  private static void collect(Path root, File file, Map<String, Long> objects) {
    File[] children = file.listFiles();
    if (children != null) {
      List.of(children).forEach(child -> collect(root, child, objects));
    } else if (file.isFile()) {
      objects.put(root.relativize(file.toPath()).toString(), file.length());
    }
  }

  /** Waits until the topic's objects are those of the segments with these base offsets. */
  default void awaitSegments(TieredTopic topic, long... offsets) {
    List<Long> expected = Arrays.stream(offsets).boxed().toList();
    Await.until(
        "the store to have the segments " + expected + " of " + topic.name(),
        Clients.TIMEOUT,
        () -> {
          List<String> keys =
              objects().keySet().stream()
                  .filter(key -> key.contains(topic.id().toString()))
                  .toList();
          List<Long> found =
              keys.stream()
                  .map(SEGMENT::matcher)
                  .filter(Matcher::find)
                  .map(match -> Long.parseLong(match.group(1)))
                  .sorted()
                  .toList();
          if (!found.equals(expected) || !keys.stream().allMatch(key -> belongsTo(key, expected))) {
            throw new IllegalStateException("It has " + keys);
          }
          return true;
        });
  }

  private static boolean belongsTo(String key, List<Long> offsets) {
    return offsets.stream().anyMatch(offset -> key.contains("/%020d-".formatted(offset)));
  }
}
