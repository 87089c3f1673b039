package io.castellan.server.kafka.metadata;

import io.castellan.kafka.protocol.Uuid;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The topics of a {@link ClusterImage} and their indexes.
 *
 * @param namesByCollisionKey the names that contain a dot or an underscore, by the name with all
 *     dots replaced by underscores. Names with the same key collide in metric names
 */
record TopicsImage(
    ShardedImmutableMap<String, TopicImage> byName,
    ShardedImmutableMap<Uuid, String> namesById,
    ShardedImmutableMap<String, List<String>> namesByCollisionKey) {

  static TopicsImage empty() {
    return new TopicsImage(
        ShardedImmutableMap.empty(), ShardedImmutableMap.empty(), ShardedImmutableMap.empty());
  }

  /** Returns the other topics whose names differ from this name only in dots and underscores. */
  List<String> collidingNames(String name) {
    return namesByCollisionKey.getOrDefault(collisionKey(name), List.of()).stream()
        .filter(other -> !other.equals(name))
        .sorted()
        .toList();
  }

  TopicsImage apply(ClusterMetadataDelta delta) {
    if (delta.topics().isEmpty() && delta.removedTopics().isEmpty()) {
      return this;
    }
    Editor editor = new Editor(this);
    for (String name : delta.removedTopics()) {
      editor.replace(name, null);
    }
    delta.topics().forEach(editor::replace);
    return editor.build();
  }

  private static String collisionKey(String name) {
    return name.replace('.', '_');
  }

  private static final class Editor {
    private final ShardedImmutableMap.Editor<String, TopicImage> byName;
    private final ShardedImmutableMap.Editor<Uuid, String> namesById;
    private final ShardedImmutableMap.Editor<String, List<String>> namesByCollisionKey;

    Editor(TopicsImage base) {
      byName = base.byName.edit();
      namesById = base.namesById.edit();
      namesByCollisionKey = base.namesByCollisionKey.edit();
    }

    /** Adds or replaces a topic, or removes it if {@code topic} is null. */
    void replace(String name, @Nullable TopicImage topic) {
      TopicImage before = byName.get(name);
      if (topic == null) {
        byName.remove(name);
      } else {
        byName.put(name, topic);
      }
      Uuid oldId = before == null ? Uuid.ZERO : before.id();
      Uuid newId = topic == null ? Uuid.ZERO : topic.id();
      if (!oldId.equals(newId)) {
        namesById.remove(oldId);
        if (!newId.isZero()) {
          namesById.put(newId, name);
        }
      }
      if ((before == null) != (topic == null)) {
        updateCollisionIndex(name, topic != null);
      }
    }

    private void updateCollisionIndex(String name, boolean exists) {
      String key = collisionKey(name);
      if (key.indexOf('_') < 0) {
        return;
      }
      List<String> before = namesByCollisionKey.get(key);
      List<String> names = new ArrayList<>(before == null ? List.of() : before);
      if (exists) {
        names.add(name);
      } else {
        names.remove(name);
      }
      if (names.isEmpty()) {
        namesByCollisionKey.remove(key);
      } else {
        namesByCollisionKey.put(key, List.copyOf(names));
      }
    }

    TopicsImage build() {
      return new TopicsImage(byName.build(), namesById.build(), namesByCollisionKey.build());
    }
  }
}
