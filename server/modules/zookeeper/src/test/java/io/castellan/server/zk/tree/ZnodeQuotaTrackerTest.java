package io.castellan.server.zk.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how the data tree tracks quota usage. */
class ZnodeQuotaTrackerTest {
  private static final String HARD_LIMITS = "count=-1,bytes=-1=;byteHardLimit=20;countHardLimit=4";

  private final DataTreeEditor editor =
      new DataTreeEditor(ImmutableDataTree.empty(DataTreeOptions.DEFAULT));

  @Test
  void tracksUsageAcrossCreateSetDataAndDelete() {
    create("/a", "123");
    create("/a/b", "45");
    setQuota("/a", "count=9,bytes=9");
    assertEquals("count=2,bytes=5", stats("/a"));

    create("/a/b/c", "6");
    editor.setData("/a", null, 1, 7, 7);
    assertEquals("count=3,bytes=3", stats("/a"));

    editor.delete("/a/b/c", 8);
    assertEquals("count=2,bytes=2", stats("/a"));
  }

  @Test
  void writeCountsOnlyTowardsQuotaOfNearestAncestor() {
    create("/a", "");
    create("/a/b", "");
    setQuota("/a", "count=9,bytes=9");
    setQuota("/a/b", "count=9,bytes=9");
    create("/a/b/c", "1");
    assertEquals("count=2,bytes=1", stats("/a/b"));
    assertEquals("count=2,bytes=0", stats("/a"));
  }

  @Test
  void pathThatMerelyStartsWithZookeeperCanHaveQuota() {
    create("/zookeepers", "");
    setQuota("/zookeepers", "count=9,bytes=9");
    create("/zookeepers/one", "1");
    assertEquals("count=2,bytes=1", stats("/zookeepers"));
  }

  @Test
  void stopsTrackingWhenLimitsZnodeIsDeleted() {
    create("/a", "");
    setQuota("/a", "count=9,bytes=9");
    editor.delete(ZnodeQuotaTracker.limitsPath("/a"), 5);
    create("/a/b", "1");
    assertEquals("count=1,bytes=0", stats("/a"));
    assertNull(ZnodeQuotaUsage.of(editor.image(), "/a/b"));
  }

  @Test
  void parsesAndFormatsHardLimits() {
    create("/a", "12345");
    setQuota("/a", HARD_LIMITS);
    ZnodeQuotaUsage usage = ZnodeQuotaUsage.of(editor.image(), "/a/anything/below");
    assertNotNull(usage);
    assertEquals(
        new ZnodeQuotaUsage(
            "/a",
            new ZnodeQuotaUsage.LimitAndUsage(1, -1, 4),
            new ZnodeQuotaUsage.LimitAndUsage(5, -1, 20)),
        usage);
    assertEquals(HARD_LIMITS, QuotaZnodeData.parse(bytes(HARD_LIMITS)).toString());
  }

  @Test
  void treatsMalformedQuotaValuesAsUnset() {
    for (String text : List.of("", "count=many,bytes=", "=,;=", "nonsense")) {
      QuotaZnodeData parsed = QuotaZnodeData.parse(bytes(text));
      assertEquals(-1, parsed.count(), text);
      assertEquals(-1, parsed.bytes(), text);
      assertEquals(-1, parsed.countHardLimit(), text);
    }
  }

  @Test
  void recomputesUsageAfterLoadingSnapshot() {
    ZnodeTree tree = new ZnodeTree(DataTreeOptions.DEFAULT);
    tree.beginLoad(9);
    load(tree, "", "");
    load(tree, "/zookeeper", "");
    load(tree, "/zookeeper/quota", "");
    load(tree, "/zookeeper/quota/a", "");
    load(tree, ZnodeQuotaTracker.limitsPath("/a"), HARD_LIMITS);
    load(tree, ZnodeQuotaTracker.statsPath("/a"), "count=77,bytes=77");
    load(tree, "/a", "123");
    load(tree, "/a/b", "4");
    tree.endLoad();
    assertEquals("count=2,bytes=4", text(tree.image().find(ZnodeQuotaTracker.statsPath("/a"))));
  }

  private static void load(ZnodeTree tree, String path, String data) {
    tree.loadNode(path, bytes(data), Acl.OPEN, new StatPersisted(1, 1, 1, 1, 0, 0, 0, 0, 1));
  }

  private void setQuota(String path, String limits) {
    StringBuilder quotaPath = new StringBuilder("/zookeeper/quota");
    for (String part : path.substring(1).split("/", -1)) {
      create(quotaPath.append('/').append(part).toString(), "");
    }
    create(ZnodeQuotaTracker.limitsPath(path), limits);
    create(ZnodeQuotaTracker.statsPath(path), "count=0,bytes=0");
  }

  private void create(String path, String data) {
    editor.create(path, bytes(data), Acl.OPEN, 0, 1, 1, 1);
  }

  private String stats(String path) {
    return text(editor.image().find(ZnodeQuotaTracker.statsPath(path)));
  }

  private static String text(@Nullable Znode node) {
    byte[] data = node == null ? null : node.data();
    return data == null ? "nothing" : new String(data, StandardCharsets.UTF_8);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
