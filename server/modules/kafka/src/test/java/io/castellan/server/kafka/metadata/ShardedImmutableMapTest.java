package io.castellan.server.kafka.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ShardedImmutableMapTest {
  private int hashCodeCalls;

  @Test
  void randomEditsMatchHashMapAndLeaveEarlierVersionsUnchanged() {
    Random random = new Random(1);
    ShardedImmutableMap<Integer, String> map = ShardedImmutableMap.empty();
    Map<Integer, String> expected = new HashMap<>();
    for (int version = 0; version < 100; version++) {
      ShardedImmutableMap<Integer, String> before = map;
      Map<Integer, String> expectedBefore = new HashMap<>(expected);
      ShardedImmutableMap.Editor<Integer, String> editor = map.edit();
      for (int change = 0; change < 100; change++) {
        int key = random.nextInt(3000);
        if (random.nextInt(3) == 0) {
          editor.remove(key);
          expected.remove(key);
        } else {
          String value = version + "-" + change;
          editor.put(key, value);
          expected.put(key, value);
        }
      }
      map = editor.build();

      assertEquals(expected, map);
      assertEquals(expected, new HashMap<>(map));
      assertEquals(expectedBefore, new HashMap<>(before));
      Set<String> expectedReplaced = new HashSet<>(expectedBefore.values());
      expectedReplaced.removeAll(new HashSet<>(expected.values()));
      Set<String> replaced = new HashSet<>();
      before.forEachValueReplacedIn(map, replaced::add);
      assertEquals(expectedReplaced, replaced);
    }
  }

  @Test
  void removingAnAbsentKeyReturnsTheSameInstance() {
    ShardedImmutableMap<String, String> map = ShardedImmutableMap.empty();
    ShardedImmutableMap.Editor<String, String> editor = map.edit();
    editor.remove("absent");
    assertSame(map, editor.build());
  }

  @Test
  void updatingOneEntryOfLargeMapHashesFewKeys() {
    ShardedImmutableMap.Editor<CountingKey, String> editor =
        ShardedImmutableMap.<CountingKey, String>empty().edit();
    for (int i = 0; i < 100_000; i++) {
      editor.put(new CountingKey("topic-" + i), "old");
    }
    ShardedImmutableMap<CountingKey, String> before = editor.build();
    hashCodeCalls = 0;

    editor = before.edit();
    editor.put(new CountingKey("topic-7"), "new");
    List<String> replaced = new ArrayList<>();
    before.forEachValueReplacedIn(editor.build(), replaced::add);

    assertEquals(List.of("old"), replaced);
    assertTrue(hashCodeCalls < 500, hashCodeCalls + " keys were hashed");
  }

  private final class CountingKey {
    private final String name;

    CountingKey(String name) {
      this.name = name;
    }

    @Override
    public int hashCode() {
      hashCodeCalls++;
      return name.hashCode();
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof CountingKey key && key.name.equals(name);
    }
  }
}
