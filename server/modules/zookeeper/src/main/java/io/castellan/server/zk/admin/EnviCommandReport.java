package io.castellan.server.zk.admin;

import io.castellan.server.config.TextRelease;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds the output of {@code envi}: the server version, host name, and JVM and OS properties. */
final class EnviCommandReport {
  private static final List<String> PROPERTIES =
      List.of(
          "java.version",
          "java.vendor",
          "java.home",
          "java.class.path",
          "java.library.path",
          "java.io.tmpdir",
          "java.compiler",
          "os.name",
          "os.arch",
          "os.version",
          "user.name",
          "user.home",
          "user.dir");
  private static final int BYTES_PER_MB = 1024 * 1024;

  private EnviCommandReport() {}

  static String text(TextRelease release) {
    StringBuilder text = new StringBuilder("Environment:\n");
    Map<String, @Nullable Object> fields = fields();
    fields.put("zookeeper.version", ZkServerVersion.forRelease(release));
    if (!release.isFrom(TextRelease.R3_5)) {
      fields.keySet().removeIf(key -> key.startsWith("os.memory."));
    }
    fields.forEach((key, value) -> text.append(key).append('=').append(value).append('\n'));
    return text.toString();
  }

  static Map<String, @Nullable Object> fields() {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("zookeeper.version", ZkServerVersion.TEXT);
    fields.put("host.name", hostName());
    for (String property : PROPERTIES) {
      fields.put(property, System.getProperty(property, "<NA>"));
    }
    Runtime runtime = Runtime.getRuntime();
    fields.put("os.memory.free", megabytes(runtime.freeMemory()));
    fields.put("os.memory.max", megabytes(runtime.maxMemory()));
    fields.put("os.memory.total", megabytes(runtime.totalMemory()));
    return fields;
  }

  private static String megabytes(long bytes) {
    return bytes / BYTES_PER_MB + "MB";
  }

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getCanonicalHostName();
    } catch (UnknownHostException e) {
      return "<NA>";
    }
  }
}
