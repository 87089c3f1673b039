package io.castellan.compat.harness;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The result of running a tool.
 *
 * @param exitCode the exit code, or {@link #HUNG}
 * @param out the standard output
 * @param err the standard error, which is mostly log output
 * @param events the output of ZooKeeper's event thread, which prints watch events. It is kept
 *     separate because its order relative to other output is nondeterministic
 */
public record CliToolResult(int exitCode, String out, String err, String events) {
  /** The exit code reported for a tool that timed out. */
  public static final int HUNG = -1;

  static CliToolResult read(DataInputStream in) throws IOException {
    return new CliToolResult(in.readInt(), text(in), text(in), text(in));
  }

  void write(DataOutputStream out) throws IOException {
    out.writeInt(exitCode);
    text(out, this.out);
    text(out, err);
    text(out, events);
  }

  /** Returns the lines of the standard output. */
  public List<String> lines() {
    return out.lines().toList();
  }

  private static String text(DataInputStream in) throws IOException {
    return new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8);
  }

  private static void text(DataOutputStream out, String text) throws IOException {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    out.writeInt(bytes.length);
    out.write(bytes);
  }
}
