package io.castellan.compat.harness;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A request to run one tool.
 *
 * @param input the lines of the tool's standard input, followed by end of file
 * @param echo whether to capture output as a terminal would show it, with input lines echoed as
 *     they are read and both output streams merged
 * @param timeoutMs the time after which the tool is considered hung
 */
record CliToolRunRequest(
    String mainClass, List<String> arguments, List<String> input, boolean echo, long timeoutMs) {
  /** The byte that precedes each request, to distinguish a request from the end of the input. */
  static final int REQUEST_MARKER = 'R';

  static CliToolRunRequest read(DataInputStream in) throws IOException {
    return new CliToolRunRequest(
        in.readUTF(), strings(in), strings(in), in.readBoolean(), in.readLong());
  }

  void write(DataOutputStream out) throws IOException {
    out.writeByte(REQUEST_MARKER);
    out.writeUTF(mainClass);
    strings(out, arguments);
    strings(out, input);
    out.writeBoolean(echo);
    out.writeLong(timeoutMs);
  }

  private static List<String> strings(DataInputStream in) throws IOException {
    List<String> strings = new ArrayList<>();
    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      strings.add(in.readUTF());
    }
    return strings;
  }

  private static void strings(DataOutputStream out, List<String> strings) throws IOException {
    out.writeInt(strings.size());
    for (String string : strings) {
      out.writeUTF(string);
    }
  }
}
