package io.castellan.server.zk.tool;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import java.io.PrintStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Prints the nodes of a snapshot in the JSON format of the ncdu disk usage viewer. In that format,
 * a node with children is a list that starts with the node itself.
 *
 * <p>A snapshot is in depth-first order, so comparing the depths of consecutive paths shows where
 * each list starts and ends.
 */
final class SnapshotJsonPrinter implements SnapshotZnodeVisitor {
  private static final int FIRST_INODE = 1001;

  private final PrintStream out;
  private final long timestampMs;
  private @Nullable String pendingNode;
  private int pendingDepth;
  private int openLists;
  private int inode = FIRST_INODE;

  /**
   * Creates a printer that writes a snapshot's znodes as JSON.
   *
   * @param timestampMs the wall-clock time to print in the JSON header
   */
  SnapshotJsonPrinter(PrintStream out, long timestampMs) {
    this.out = out;
    this.timestampMs = timestampMs;
  }

  @Override
  public void beginLoad(long zxid) {
    out.print(
        "[1,0,{\"progname\":\"SnapshotFormatter.java\",\"progver\":\"0.01\",\"timestamp\":"
            + timestampMs
            + "}");
  }

  @Override
  public void loadNode(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    boolean root = path.equals("/");
    int depth = root ? 0 : (int) path.chars().filter(c -> c == '/').count();
    printPending(depth);
    int size = data == null ? 0 : data.length;
    pendingNode =
        "{\"name\":%s,\"asize\":%d,\"dsize\":%d,\"dev\":0,\"ino\":%d}"
            .formatted(
                quoted(root ? path : path.substring(path.lastIndexOf('/') + 1)),
                size,
                size,
                inode++);
    pendingDepth = depth;
  }

  @Override
  public void endLoad() {
    printPending(-1);
    out.print("]");
  }

  /**
   * Prints the previously read znode. Printing is delayed because the depth of the next znode
   * determines which JSON brackets to open or close.
   */
  private void printPending(int nextDepth) {
    if (pendingNode == null) {
      return;
    }
    out.print(",");
    if (nextDepth > pendingDepth || pendingDepth == 0) {
      out.print("[");
      openLists++;
    }
    out.print(pendingNode);
    for (; openLists > nextDepth && openLists > 0; openLists--) {
      out.print("]");
    }
  }

  private static String quoted(String text) {
    StringBuilder json = new StringBuilder(text.length() + 2).append('"');
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '"' || c == '\\') {
        json.append('\\').append(c);
      } else if (c < ' ') {
        json.append("\\u%04x".formatted((int) c));
      } else {
        json.append(c);
      }
    }
    return json.append('"').toString();
  }
}
