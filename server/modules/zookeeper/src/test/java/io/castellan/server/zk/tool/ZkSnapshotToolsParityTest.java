package io.castellan.server.zk.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.SnapshotComparer;
import org.apache.zookeeper.server.SnapshotRecursiveSummary;
import org.apache.zookeeper.server.persistence.FileSnap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the snapshot summary and comparer tools with Apache ZooKeeper's on snapshots that Apache
 * wrote.
 */
class ZkSnapshotToolsParityTest {
  @TempDir Path directory;
  private String before = "";
  private String after = "";

  @BeforeEach
  void writeSnapshots() throws Exception {
    DataTree tree = new DataTree();
    for (String path :
        List.of("/a", "/a/b", "/a/b/c", "/a/b/c/d", "/a-b", "/gone", "/gone/too", "/z", "/z/y")) {
      add(tree, path, path.length());
    }
    before = write(tree, "snapshot.1");
    tree.deleteNode("/gone/too", 100);
    tree.deleteNode("/gone", 101);
    tree.setData("/a/b/c", new byte[1000], 1, 102, 1);
    for (String path : List.of("/new", "/new/1", "/new/2", "/z/x", "/a/b/c/d/e")) {
      add(tree, path, 10);
    }
    after = write(tree, "snapshot.2");
  }

  private static void add(DataTree tree, String path, int bytes) throws Exception {
    tree.createNode(path, new byte[bytes], ZooDefs.Ids.OPEN_ACL_UNSAFE, 0, 1, 1, 1);
  }

  private String write(DataTree tree, String name) throws Exception {
    Path file = directory.resolve(name);
    new FileSnap(directory.toFile()).serialize(tree, new HashMap<>(), file.toFile(), false);
    return file.toString();
  }

  @Test
  void snapshotSummaryOutputMatchesApache() throws Exception {
    for (String start : List.of("/", "/a", "/a/b/c", "/z/x")) {
      for (int depth = 0; depth < 4; depth++) {
        int maxDepth = depth;
        String apache =
            withoutLog(
                ApacheZkToolOutputCapture.of(
                    () -> new SnapshotRecursiveSummary().run(after, start, maxDepth)));
        String castellan = summary(0, after, start, Integer.toString(depth)).out();
        assertEquals(blocks(apache), blocks(castellan), start + " " + depth);
      }
    }
    assertTrue(summary(0, after, "/", "1").out().startsWith(" /\n   children: 15\n   data: "));
  }

  /**
   * Splits the summary tool's output into one element per znode. Returns a set, because Apache
   * ZooKeeper lists siblings in hash set order.
   */
  private static Set<String> blocks(String output) {
    return new TreeSet<>(Arrays.asList(output.strip().split("\n(?=-* /)", -1)));
  }

  @Test
  void snapshotComparerOutputMatchesApache() throws Exception {
    for (List<String> thresholds :
        List.of(
            List.of("-b", "0", "-n", "0"),
            List.of("--bytes", "15", "--nodes=1"),
            List.of("-b", "15", "-n", "100", "-d"))) {
      assertComparisonMatchesApache(before, after, thresholds, "");
      assertComparisonMatchesApache(after, before, thresholds, "");
    }
  }

  @Test
  void interactiveSnapshotComparerOutputMatchesApache() throws Exception {
    List<String> interactive = List.of("-b", "5", "-n", "1", "-i");
    assertComparisonMatchesApache(
        before, after, interactive, "\n\n/a\n/gone\n/nowhere\n7\nx\n1\n\n\n\n\n\n\n\n");
  }

  private void assertComparisonMatchesApache(
      String left, String right, List<String> options, String input) throws Exception {
    List<String> arguments = new ArrayList<>(List.of("-l", left, "--right", right));
    arguments.addAll(options);
    InputStream terminal = System.in;
    System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
    String apache;
    try {
      apache =
          ApacheZkToolOutputCapture.of(
              () -> SnapshotComparer.main(arguments.toArray(new String[0])));
    } finally {
      System.setIn(terminal);
    }
    CapturedToolOutput castellan = new CapturedToolOutput();
    assertEquals(
        0,
        SnapshotComparerTool.run(
            arguments, CapturedToolOutput.input(input), castellan.out, castellan.err));
    assertEquals(withoutTimes(apache), withoutTimes(castellan.out()), arguments.toString());
  }

  private static String withoutTimes(String output) {
    return withoutLog(output).replaceAll("in [\\d.,]+ seconds", "in no time");
  }

  private static String withoutLog(String output) {
    return output.replaceAll("(?m)^\\d{4}-\\d\\d-\\d\\d .*\\R", "");
  }

  @Test
  void reportsInvalidArguments() {
    assertTrue(summary(2).err().startsWith("USAGE"));
    assertTrue(summary(2, after, "/", "-1").err().startsWith("USAGE"));
    assertTrue(summary(2, "/none", "/", "0").err().contains("'/none' does not exist"));
    assertTrue(summary(1, after, "/none", "0").err().startsWith("starting_node: /none"));
    assertTrue(summary(0, "--help").out().startsWith("USAGE"));
    assertTrue(compare(2).err().startsWith("Missing required options: -l, -r, -b, -n"));
    assertTrue(compare(2, "-x").err().startsWith("Unrecognized option: -x"));
    assertTrue(compare(2, "-l").err().startsWith("Missing argument for option: l"));
    assertTrue(
        compare(2, "-l", after, "-r", after, "-b", "x", "-n", "0").err().startsWith("-b: x ("));
    assertTrue(
        compare(2, "-l", "/none", "-r", after, "-b", "0", "-n", "0")
            .err()
            .contains("'/none' does not exist"));
    assertTrue(compare(0, "--help").out().startsWith("usage"));
  }

  private static CapturedToolOutput summary(int exitCode, String... arguments) {
    CapturedToolOutput output = new CapturedToolOutput();
    int code = SnapshotSummaryTool.run(List.of(arguments), output.out, output.err);
    assertEquals(exitCode, code, output.err());
    return output;
  }

  private static CapturedToolOutput compare(int exitCode, String... arguments) {
    CapturedToolOutput output = new CapturedToolOutput();
    int code =
        SnapshotComparerTool.run(
            List.of(arguments), CapturedToolOutput.input(""), output.out, output.err);
    assertEquals(exitCode, code, output.err());
    return output;
  }
}
