package io.castellan.compat.soak;

import io.castellan.compat.bench.LiveHeapMeter;
import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.harness.TestServer;
import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/** The resources of a node whose usage must not grow. */
enum LeakCheckedResource {
  RESIDENT_MEMORY("resident memory, MiB", 16),
  LIVE_HEAP("live heap, MiB", 4),
  DIRECT_MEMORY("direct memory, MiB", 4),
  DESCRIPTORS("file descriptors", 5),
  THREADS("threads", 2),
  LOG_SIZE("Kafka segments, MiB", 16);

  private static final double MIB = 1 << 20;

  /**
   * Native memory tracking counts direct buffers as "Other". That includes Netty's buffers, which
   * the JVM's buffer pool MBean does not see.
   */
  private static final Pattern OTHER_MEMORY =
      Pattern.compile("Other \\(reserved=\\d+KB, committed=(\\d+)KB");

  private final String label;
  private final double slack;

  LeakCheckedResource(String label, double slack) {
    this.label = label;
    this.slack = slack;
  }

  String label() {
    return label;
  }

  /**
   * Returns the absolute growth of this resource that the soak test does not treat as a leak, such
   * as one more chunk in a buffer pool.
   */
  double slack() {
    return slack;
  }

  double measure(TestServer node, Path directory) {
    return switch (this) {
      case RESIDENT_MEMORY -> node.usage().residentBytes() / MIB;
      case LIVE_HEAP -> LiveHeapMeter.bytes(node) / MIB;
      case DIRECT_MEMORY -> directBytes(node) / MIB;
      case DESCRIPTORS -> countProcEntries(node, "fd");
      case THREADS -> countProcEntries(node, "task");
      case LOG_SIZE -> logSizes(directory, "(?!__amqp_).*").sum() / MIB;
    };
  }

  private static long directBytes(TestServer node) {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    String summary =
        ExternalCommand.of(jcmd, Long.toString(node.pid()), "VM.native_memory", "summary").output();
    Matcher other = OTHER_MEMORY.matcher(summary);
    if (!other.find()) {
      throw new IllegalStateException("jcmd did not report direct memory: " + summary);
    }
    return Long.parseLong(other.group(1)) * 1024;
  }

  private static int countProcEntries(TestServer node, String directory) {
    return Objects.requireNonNull(new File("/proc/" + node.pid(), directory).list()).length;
  }

  /** Returns the bytes in each of a node's logs whose name matches. */
  static LongStream logSizes(Path directory, String regex) {
    return Arrays.stream(Objects.requireNonNull(directory.resolve("kafka").toFile().listFiles()))
        .filter(log -> log.getName().matches(regex))
        .mapToLong(LeakCheckedResource::segmentBytes);
  }

  /** Uses {@link File}, which tolerates files that retention deletes during the walk. */
  private static long segmentBytes(File file) {
    File[] children = file.listFiles();
    if (children != null) {
      return Arrays.stream(children).mapToLong(LeakCheckedResource::segmentBytes).sum();
    }
    return file.getName().contains(".log") ? file.length() : 0;
  }
}
