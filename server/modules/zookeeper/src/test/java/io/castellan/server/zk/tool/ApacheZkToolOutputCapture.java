package io.castellan.server.zk.tool;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/** Captures the output of Apache ZooKeeper's tools, which print only to {@code System.out}. */
final class ApacheZkToolOutputCapture {
  /** A call to an Apache ZooKeeper tool. */
  interface Action {
    void run() throws Exception;
  }

  private ApacheZkToolOutputCapture() {}

  static String of(Action action) throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream console = System.out;
    System.setOut(new PrintStream(bytes, true, StandardCharsets.UTF_8));
    try {
      action.run();
    } finally {
      System.setOut(console);
    }
    return bytes.toString(StandardCharsets.UTF_8);
  }
}
