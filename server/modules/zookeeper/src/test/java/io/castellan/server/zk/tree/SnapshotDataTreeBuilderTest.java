package io.castellan.server.zk.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests building a data tree from the znodes of a snapshot. */
class SnapshotDataTreeBuilderTest {
  private static final DataTreeOptions OPTIONS = DataTreeOptions.DEFAULT;

  private final Set<String> nonPersistentPaths = new HashSet<>();

  @RepeatedTest(20)
  void treeBuiltInBulkEqualsTreeBuiltOneZnodeAtATime(RepetitionInfo info) {
    long seed = info.getCurrentRepetition();
    ImmutableDataTree expected = randomTree(new Random(seed));
    SnapshotDataTreeBuilder builder =
        new SnapshotDataTreeBuilder(OPTIONS, (path, node) -> nonPersistentPaths.add(path));
    expected.forEach((path, node) -> add(builder, path, node));
    assertTreesEqual(expected, builder.build(), seed);
  }

  @RepeatedTest(20)
  @Tag("slow")
  void acceptsZnodesInAnyOrderIfParentsPrecedeChildren(RepetitionInfo info) {
    long seed = info.getCurrentRepetition();
    Random random = new Random(seed);
    ImmutableDataTree expected = randomTree(random);
    List<Map.Entry<String, Znode>> nodes = new ArrayList<>();
    expected.forEach((path, node) -> nodes.add(Map.entry(path, node)));
    Collections.shuffle(nodes, random);
    nodes.sort((a, b) -> Long.compare(depth(a.getKey()), depth(b.getKey())));
    SnapshotDataTreeBuilder builder =
        new SnapshotDataTreeBuilder(OPTIONS, (path, node) -> nonPersistentPaths.add(path));
    nodes.forEach(entry -> add(builder, entry.getKey(), entry.getValue()));
    assertTreesEqual(expected, builder.build(), seed);
  }

  @Test
  void rejectsZnodeWithoutParent() {
    SnapshotDataTreeBuilder builder = new SnapshotDataTreeBuilder(OPTIONS, (path, node) -> {});
    StatPersisted stat = new StatPersisted(1, 1, 1, 1, 0, 0, 0, 0, 1);
    builder.add("/a", null, Acl.OPEN, stat);
    assertThrows(IllegalArgumentException.class, () -> builder.add("/b/c", null, Acl.OPEN, stat));
  }

  private void assertTreesEqual(ImmutableDataTree expected, ImmutableDataTree actual, long seed) {
    assertEquals(describe(expected), describe(actual), "seed " + seed);
    assertEquals(expected.digest(), actual.digest(), "seed " + seed);
    assertEquals(expected.count(), actual.count(), "seed " + seed);
    assertEquals(expected.pathAndDataBytes(), actual.pathAndDataBytes(), "seed " + seed);
    Set<String> expectedNonPersistent = new HashSet<>();
    expected.forEach((path, node) -> {
      assertEquals(node.children().count(), node.children().names().size(), "seed " + seed);
      if (node.kind() != ZnodeType.PERSISTENT) {
        expectedNonPersistent.add(path);
      }
    });
    assertEquals(expectedNonPersistent, nonPersistentPaths, "seed " + seed);
  }

  private static Map<String, String> describe(ImmutableDataTree image) {
    Map<String, String> text = new LinkedHashMap<>();
    image.forEach((path, node) ->
        text.put(
            path, node.statPersisted() + " " + node.acl() + " " + node.children().names().size()));
    return text;
  }

  private static void add(SnapshotDataTreeBuilder builder, String path, Znode node) {
    builder.add(path, node.data(), node.acl(), node.statPersisted());
  }

  private static long depth(String path) {
    return path.chars().filter(c -> c == '/').count();
  }

  /**
   * Builds a random tree with non-ASCII names, colliding names, and persistent and ephemeral
   * znodes.
   */
  private static ImmutableDataTree randomTree(Random random) {
    DataTreeEditor editor = new DataTreeEditor(ImmutableDataTree.rootOnly(OPTIONS));
    List<String> parents = new ArrayList<>(List.of("/"));
    int count = random.nextInt(3000);
    for (int i = 1; i <= count; i++) {
      String parent = parents.get(random.nextInt(Math.min(parents.size(), 20)));
      StringBuilder path = new StringBuilder(parent.equals("/") ? "" : parent).append('/');
      switch (random.nextInt(3)) {
        case 0 -> path.append("n-").append(i);
        case 1 -> path.append('\u4e2d').append(i);
        default -> {
          for (int j = 0; j < 8; j++) {
            path.append(random.nextBoolean() ? "Aa" : "BB");
          }
        }
      }
      long owner = random.nextInt(10) == 0 ? 0x123L : 0;
      byte[] data = random.nextBoolean() ? null : new byte[random.nextInt(50)];
      if (editor.create(path.toString(), data, Acl.OPEN, owner, i, i, i) && owner == 0) {
        parents.add(random.nextInt(parents.size() + 1), path.toString());
      }
    }
    return editor.image();
  }
}
