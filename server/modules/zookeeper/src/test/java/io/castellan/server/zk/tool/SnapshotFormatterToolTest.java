package io.castellan.server.zk.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.SnapshotFormatter;
import org.apache.zookeeper.server.persistence.FileSnap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the snapshot formatter with Apache ZooKeeper's on a snapshot that Apache wrote. */
class SnapshotFormatterToolTest {
  @TempDir Path directory;
  private Path snapshot = Path.of("");

  @BeforeEach
  void writeSnapshot() throws Exception {
    DataTree tree = new DataTree();
    byte[] data = "data\u00e9".getBytes(StandardCharsets.UTF_8);
    tree.createNode("/a", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, 0, 1, 1, 1_700_000_000_000L);
    tree.createNode("/a/b", null, ZooDefs.Ids.READ_ACL_UNSAFE, 5, 2, 2, 2000);
    tree.createNode("/a/c", data, ZooDefs.Ids.READ_ACL_UNSAFE, 5, 2, 3, 3000);
    tree.createNode("/a/d\"", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, 0, 3, 4, 4000);
    tree.createNode("/a/d\"/e", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, 0, 1, 5, 5000);
    tree.createNode("/z", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, 0, 1, 0x123456789abcdefL, 5000);
    snapshot = directory.resolve("snapshot.1f");
    new FileSnap(directory.toFile())
        .serialize(tree, new HashMap<>(Map.of(5L, 30_000, -6L, 4000)), snapshot.toFile(), false);
  }

  @Test
  void textOutputMatchesApache() throws Exception {
    assertEquals("Last zxid: 0x123456789abcdef", lastLine(assertListingMatchesApache(false)));
    snapshot = Files.copy(snapshot, directory.resolve("snapshot.223456789abcdef"));
    assertEquals("Last zxid: 0x223456789abcdef", lastLine(assertListingMatchesApache(true)));
  }

  private String assertListingMatchesApache(boolean content) throws Exception {
    String apache =
        ApacheZkToolOutputCapture.of(
            () -> new SnapshotFormatter().run(snapshot.toString(), content, false));
    // skip Apache ZooKeeper's log lines
    apache = apache.substring(apache.indexOf("ZNode Details"));
    CapturedToolOutput castellan =
        content ? run(0, "-d", snapshot.toString()) : run(0, snapshot.toString());
    assertEquals(firstLine(apache), firstLine(castellan.out()));
    assertEquals(blocks(apache), blocks(castellan.out()));
    return castellan.out();
  }

  @Test
  void jsonOutputMatchesApache() throws Exception {
    String apache =
        ApacheZkToolOutputCapture.of(
            () -> new SnapshotFormatter().run(snapshot.toString(), false, true));
    apache = apache.substring(apache.indexOf("[1,0"));
    CapturedToolOutput castellan = run(0, "-json", snapshot.toString());
    // Ignore the order of the znodes and the "ino" numbers in the JSON, because both depend on the
    // hash set order in which Apache ZooKeeper lists children.
    Pattern volatileFields = Pattern.compile("\"(ino|timestamp)\":\\d+");
    assertEquals(
        new TreeSet<>(List.of(volatileFields.matcher(apache).replaceAll("").split("[\\[\\]{},]+"))),
        new TreeSet<>(
            List.of(volatileFields.matcher(castellan.out()).replaceAll("").split("[\\[\\]{},]+"))));
    String expected =
        """
        [1,0,{"progname":"SnapshotFormatter.java","progver":"0.01","timestamp":7},\
        [{"name":"/","asize":0,"dsize":0,"dev":0,"ino":1001},\
        """;
    assertTrue(castellan.out().startsWith(expected), castellan.out());
    assertTrue(
        castellan
            .out()
            .contains(
                """
                [{"name":"d\\"","asize":6,"dsize":6,"dev":0,"ino":1005},\
                {"name":"e","asize":6,"dsize":6,"dev":0,"ino":1006}]\
                """),
        castellan.out());
    assertEquals(count(apache, '['), count(castellan.out(), '['));
    assertEquals(count(apache, ']'), count(castellan.out(), ']'));
  }

  @Test
  void reportsInvalidArgumentsAndCorruptSnapshot() throws IOException {
    assertTrue(run(2).err().startsWith("USAGE"));
    assertTrue(run(2, "-x", "y").err().startsWith("USAGE"));
    assertTrue(run(2, "-d").err().startsWith("USAGE"));
    assertTrue(run(2, "/none").err().contains("'/none' does not exist"));
    assertTrue(run(0, "--help").out().startsWith("USAGE"));
    byte[] bytes = Files.readAllBytes(snapshot);
    bytes[100] ^= 1;
    Path broken = Files.write(directory.resolve("snapshot.2"), bytes);
    CapturedToolOutput error = run(1, broken.toString());
    assertTrue(error.err().startsWith(broken + ": corrupt or incomplete snapshot: "), error.err());
    assertEquals("", error.out());
  }

  private static CapturedToolOutput run(int exitCode, String... arguments) {
    CapturedToolOutput output = new CapturedToolOutput();
    int code = SnapshotFormatterTool.run(List.of(arguments), 7, output.out, output.err);
    assertEquals(exitCode, code, output.err());
    return output;
  }

  private static String lastLine(String output) {
    return output.strip().substring(output.strip().lastIndexOf('\n') + 1);
  }

  private static String firstLine(String output) {
    return output.substring(0, output.indexOf('\n'));
  }

  /**
   * Splits the tool's output into one element per znode and one per session. Returns a set, because
   * the order of the output is undefined.
   */
  private static Set<String> blocks(String output) {
    TreeSet<String> blocks = new TreeSet<>();
    for (String block : output.substring(output.indexOf('\n') + 1).split("----\n", -1)) {
      blocks.addAll(
          block.startsWith("Session Details") ? Arrays.asList(block.split("\n")) : List.of(block));
    }
    return blocks;
  }

  private static long count(String text, char target) {
    return text.chars().filter(c -> c == target).count();
  }
}
