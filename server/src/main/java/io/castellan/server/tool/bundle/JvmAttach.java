package io.castellan.server.tool.bundle;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.lane.TimeLimit;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs diagnostic commands through HotSpot's attach socket, as {@code jcmd} does. A JRE has neither
 * that tool nor the module behind it. The JVM answers on a thread of its own, so a deadlocked
 * server answers too.
 */
final class JvmAttach {
  private static final int TIMEOUT_SECONDS = 10;
  private static final int MAX_BYTES = 16 << 20;

  private JvmAttach() {}

  static String run(long pid, String command) throws IOException, InterruptedException {
    try {
      return TimeLimit.call(TIMEOUT_SECONDS * 1000L, () -> exchange(socket(pid), command));
    } catch (TimeoutException e) {
      throw new IOException(
          "the JVM did not answer within "
              + TIMEOUT_SECONDS
              + " s. If attaching is disabled, the threads are in its standard output",
          e);
    }
  }

  /** The JVM opens the socket when it gets SIGQUIT and finds the trigger file. */
  private static Path socket(long pid) throws IOException, InterruptedException {
    Path proc = LocalNode.proc(pid);
    boolean isLinux = Files.exists(proc);
    String status = isLinux ? Files.readString(proc.resolve("status")) : "";
    if (status.matches("(?s).*\nState:\\s+[Tt].*")) {
      throw new IOException("the process is suspended. Resume it with kill -CONT " + pid);
    }
    Path temp = isLinux ? proc.resolve("root/tmp") : Path.of(System.getProperty("java.io.tmpdir"));
    Path socket = temp.resolve(".java_pid" + pid);
    if (Files.exists(socket)) {
      return socket;
    }
    // SIGQUIT is bit 2 of the mask. Without a handler, it would end the process.
    if (isLinux && !status.matches("(?s).*\nSigCgt:\\s+\\w*[4-7c-f]\n.*")) {
      throw new IOException("the JVM does not handle SIGQUIT");
    } else if (!Files.isWritable(temp)) {
      throw new IOException(
          "this needs the server's user, and a writable /tmp. kill -QUIT "
              + pid
              + " prints the threads to its standard output");
    }
    Path trigger = temp.resolve(".attach_pid" + pid);
    Files.deleteIfExists(trigger);
    Files.createFile(trigger);
    try {
      if (new ProcessBuilder("sh", "-c", "kill -QUIT " + pid).start().waitFor() != 0) {
        throw new IOException("the process cannot be signalled. Run this as the server's user");
      }
      while (!Files.exists(socket)) {
        TimeUnit.MILLISECONDS.sleep(20);
      }
      return socket;
    } finally {
      Files.deleteIfExists(trigger);
    }
  }

  private static String exchange(Path socket, String command) throws IOException {
    try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      // The protocol's version, the operation and three arguments.
      channel.write(UTF_8.encode(String.join("\0", "1", "jcmd", command, "", "", "")));
      String response = new String(Channels.newInputStream(channel).readNBytes(MAX_BYTES), UTF_8);
      if (!response.startsWith("0\n")) {
        throw new IOException("the JVM refused " + command + ". Run this as the server's user");
      }
      return response.substring(2);
    }
  }
}
