package io.castellan.server.zk.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.zk.protocol.data.Acl;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests the immutable data tree, its children trie and path validation. */
class ImmutableDataTreeTest {
  @Test
  void digestOfEmptyTreeEqualsExpectedConstant() {
    assertEquals(0x51c6d660L, ImmutableDataTree.empty(DataTreeOptions.DEFAULT).digest());
  }

  @Test
  void editsDoNotModifyOriginalTree() {
    ImmutableDataTree before = with(ImmutableDataTree.empty(DataTreeOptions.DEFAULT), "/a", "/a/b");
    DataTreeEditor editor = new DataTreeEditor(before);
    editor.setData("/a/b", new byte[1], 1, 9, 9);
    editor.delete("/a/b", 10);
    editor.create("/c", null, Acl.OPEN, 0, 5, 11, 11);
    assertNotNull(before.find("/a/b"));
    assertNull(before.find("/c"));
    assertNull(editor.image().find("/a/b"));
    assertEquals(before.count(), editor.image().count());
  }

  @Test
  void findReturnsNullForInvalidPaths() {
    ImmutableDataTree image = with(ImmutableDataTree.empty(DataTreeOptions.DEFAULT), "/a");
    for (String text : List.of("a", "/a/", "//a", "/a//", "/a/b", "x/a", "//", "/\0")) {
      assertNull(image.find(text), text);
    }
    assertNotNull(image.find("/a"));
    assertNotNull(image.find("/"));
    assertNotNull(image.find(""));
  }

  @Test
  void addsAndRemovesChildZnodesWhoseNamesHaveEqualHashCodes() {
    long seed = 7;
    Random random = new Random(seed);
    // "Aa" and "BB" have the same hash code, so names built from them collide heavily.
    Set<String> expected = new HashSet<>();
    ZnodeChildren children = ZnodeChildren.NONE;
    for (int i = 0; i < 20_000; i++) {
      StringBuilder name = new StringBuilder();
      for (int j = random.nextInt(7); j >= 0; j--) {
        name.append(random.nextBoolean() ? "Aa" : "BB");
      }
      if (random.nextInt(3) == 0) {
        name.append(random.nextInt(500));
      }
      if (random.nextBoolean()) {
        expected.add(name.toString());
        children = children.with(node(name.toString()));
      } else {
        expected.remove(name.toString());
        children = children.without(node(name.toString()));
      }
      assertEquals(expected.size(), children.count(), "seed " + seed);
      assertEquals(
          expected.contains(name.toString()),
          children.find(name.toString()) != null,
          "seed " + seed);
    }
    assertEquals(new TreeSet<>(expected), new TreeSet<>(children.names()), "seed " + seed);
  }

  @Test
  void childNamesWithEqualHashCodesAreKeptInBalancedTree() {
    int bits = 17;
    int count = 100_000;
    ZnodeChildren children = ZnodeChildren.NONE;
    ZnodeHashCollisionBucket collisionTree = null;
    for (int i = 0; i < count; i++) {
      Znode node = node(collidingName(i, bits));
      children = children.with(node);
      collisionTree = ZnodeHashCollisionBucket.with(collisionTree, node);
      assertTrue(
          collisionTree.height() <= avlHeight(i + 1),
          "height " + collisionTree.height() + " of " + (i + 1));
    }
    assertEquals(count, children.count());
    for (int i = 0; i < count; i++) {
      assertNotNull(children.find(collidingName(i, bits)));
    }
    for (int i = 0; i < count - 1; i++) {
      Znode node = node(collidingName(i, bits));
      children = children.without(node);
      collisionTree = ZnodeHashCollisionBucket.without(collisionTree, node.nameBytes());
      assertNotNull(collisionTree);
      assertTrue(collisionTree.height() <= avlHeight(count - i - 1));
    }
    assertEquals(List.of(collidingName(count - 1, bits)), children.names());
  }

  /**
   * Returns a different znode name for each number, built from the blocks "Aa" and "BB". All such
   * names of the same length have the same hash code.
   */
  private static String collidingName(int number, int bits) {
    StringBuilder name = new StringBuilder();
    for (int bit = 0; bit < bits; bit++) {
      name.append((number >> bit & 1) == 0 ? "Aa" : "BB");
    }
    return name.toString();
  }

  /**
   * Returns the maximum height of an AVL tree with this many nodes (Adelson-Velsky and Landis,
   * 1962).
   */
  private static double avlHeight(int count) {
    return 1.4405 * Math.log(count + 2) / Math.log(2);
  }

  private static Znode node(String name) {
    return Znode.builder(ZnodeNames.of(name, 0, name.length())).build("/", DataTreeOptions.DEFAULT);
  }

  @Test
  void listsSmallNumberOfChildrenInSameOrderAsApacheZooKeeper() {
    ZnodeChildren children = ZnodeChildren.NONE;
    Set<String> hashSet = new HashSet<>(8);
    for (int i = 0; i < 60; i++) {
      String name = "node-" + i * 7919;
      Znode.Builder builder = Znode.builder(ZnodeNames.of(name, 0, name.length()));
      builder.czxid = i;
      children = children.with(builder.build("/", DataTreeOptions.DEFAULT));
      hashSet.add(name);
      assertEquals(List.copyOf(hashSet), children.names());
    }
  }

  @Test
  void validatesPathsLikeApacheZooKeeper() {
    for (String valid : List.of("/", "/a", "/a/b", "/.a", "/a.", "/...", "/a b", "/ä")) {
      assertTrue(ZnodePathValidator.isValid(valid), valid);
    }
    for (String invalid :
        List.of(
            "",
            "a",
            "/a/",
            "//",
            "/a//b",
            "/.",
            "/..",
            "/a/./b",
            "/a/..",
            "/a\0",
            "/a\u001f",
            "/\u007f",
            "/\u009f",
            "/\ud800",
            "/\uf8ff",
            "/\ufff0",
            "/\uffff")) {
      assertFalse(ZnodePathValidator.isValid(invalid), invalid);
    }
  }

  @Test
  void traversesDeepTreeWithoutStackOverflow() {
    ImmutableDataTree image = ImmutableDataTree.empty(DataTreeOptions.DEFAULT);
    StringBuilder path = new StringBuilder();
    for (int i = 0; i < 3000; i++) {
      path.append("/d");
      image = with(image, path.toString());
    }
    int[] seen = {0};
    image.forEach((visitedPath, node) -> seen[0]++);
    assertEquals(image.count(), seen[0]);
    assertEquals(image.count() - 1, ImmutableDataTree.descendantCount(image.root()));
  }

  private static ImmutableDataTree with(ImmutableDataTree image, String... paths) {
    DataTreeEditor editor = new DataTreeEditor(image);
    for (String path : paths) {
      assertTrue(editor.create(path, null, Acl.OPEN, 0, 1, 1, 1), path);
    }
    return editor.image();
  }
}
