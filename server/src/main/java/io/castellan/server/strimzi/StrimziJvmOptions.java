package io.castellan.server.strimzi;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Translates the operator's variables into options of the server's JVM. It runs in a JVM of its
 * own, because an agent and a heap size cannot be chosen later.
 */
public final class StrimziJvmOptions {
  /** What the operator sets if the user has given neither a heap size nor resources. */
  private static final String NO_CHOICE = "-Xms128M";

  private static final Pattern ONLY_INITIAL_HEAP = Pattern.compile("-Xms(\\d{1,15})([mMgG]?)");
  private static final long MIN_DIRECT_MIB = 32;

  private static final String JMX = "-Dcom.sun.management.jmxremote.";
  private static final int JMX_PORT = 9999;
  private static final int METRICS_PORT = 9404;

  private final Map<String, String> variables;
  private final List<String> options = new ArrayList<>();

  private StrimziJvmOptions(Map<String, String> variables) {
    this.variables = variables;
  }

  /** Prints the options. The arguments are the installation's directory and the memory in MiB. */
  public static void main(String[] arguments) throws IOException {
    System.out.println(
        of(System.getenv(), Path.of(arguments[0]), Long.parseLong(arguments[1]), Path.of("/tmp")));
  }

  /**
   * Returns the options, which replace {@code KAFKA_HEAP_OPTS}.
   *
   * @param scratch receives the files for JMX's login
   */
  static String of(Map<String, String> variables, Path home, long memoryMib, Path scratch)
      throws IOException {
    StrimziJvmOptions jvm = new StrimziJvmOptions(variables);
    jvm.options.add("-D" + StrimziPod.PROPERTY + "=true");
    jvm.addHeap(memoryMib);
    if (jvm.text("KAFKA_LOG4J_OPTS").isEmpty()) {
      jvm.options.add("-Dlog4j2.configurationFile=" + StrimziPod.CONFIG_DIR + StrimziPod.LOGGING);
    }
    if (jvm.isOn("STRIMZI_KAFKA_GC_LOG_ENABLED")) {
      jvm.options.add("-Xlog:gc*:stdout:time");
    }
    if (jvm.isOn("STRIMZI_JMX_ENABLED")) {
      jvm.addJmx(scratch);
    }
    if (jvm.isOn("KAFKA_JMX_EXPORTER_ENABLED")) {
      jvm.addExporter(home.resolve("lib/agents"));
    }
    jvm.options.add(jvm.text("STRIMZI_JAVA_SYSTEM_PROPERTIES"));
    return String.join(" ", jvm.options).strip();
  }

  /** Without an option from here, the image sizes the heap as it does for any other container. */
  private void addHeap(long memoryMib) {
    String chosen = text("KAFKA_HEAP_OPTS");
    String percentage = text("STRIMZI_DYNAMIC_HEAP_PERCENTAGE");
    Matcher initial = ONLY_INITIAL_HEAP.matcher(chosen);
    if (!percentage.isEmpty() && (chosen.isEmpty() || initial.matches())) {
      long heapMib = memoryMib * Integer.parseInt(percentage) / 100;
      String maxBytes = text("STRIMZI_DYNAMIC_HEAP_MAX");
      if (!maxBytes.isEmpty()) {
        heapMib = Math.min(heapMib, Long.parseLong(maxBytes) >> 20);
      }
      if (!chosen.isEmpty()) {
        options.add(chosen);
        heapMib = Math.max(heapMib, mib(Long.parseLong(initial.group(1)), initial.group(2)));
      }
      options.add("-Xmx" + heapMib + "m");
      // Otherwise direct buffers may take as much again, which is the whole limit.
      if (!text("KAFKA_JVM_PERFORMANCE_OPTS").contains("MaxDirectMemorySize")) {
        long directMib = Math.max(MIN_DIRECT_MIB, Math.min(heapMib, memoryMib - heapMib) / 2);
        options.add("-XX:MaxDirectMemorySize=" + directMib + "m");
      }
    } else if (!chosen.isEmpty() && !chosen.equals(NO_CHOICE)) {
      options.add(chosen);
    }
  }

  private static long mib(long size, String unit) {
    return switch (unit) {
      case "g", "G" -> size << 10;
      case "m", "M" -> size;
      default -> (size >> 20) + 1;
    };
  }

  private void addJmx(Path scratch) throws IOException {
    String user = text("STRIMZI_JMX_USERNAME");
    options.add(JMX + "port=" + JMX_PORT);
    options.add(JMX + "rmi.port=" + JMX_PORT);
    options.add(JMX + "ssl=false");
    options.add(JMX + "authenticate=" + !user.isEmpty());
    if (!user.isEmpty()) {
      String password = text("STRIMZI_JMX_PASSWORD");
      options.add(
          JMX + "access.file=" + writePrivate(scratch.resolve("jmx.access"), user + " readonly"));
      options.add(
          JMX
              + "password.file="
              + writePrivate(scratch.resolve("jmx.password"), user + " " + password));
    }
  }

  /** The file may be left from the container's last run. */
  private static Path writePrivate(Path file, String line) throws IOException {
    Files.deleteIfExists(file);
    Files.createFile(
        file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    return Files.writeString(file, line + "\n");
  }

  private void addExporter(Path agents) throws IOException {
    try (DirectoryStream<Path> jars = Files.newDirectoryStream(agents, "jmx_prometheus_*.jar")) {
      options.add(
          "-javaagent:"
              + jars.iterator().next()
              + "="
              + METRICS_PORT
              + ":"
              + StrimziPod.CONFIG_DIR
              + StrimziPod.EXPORTER_RULES);
    }
  }

  private boolean isOn(String variable) {
    return text(variable).equals("true");
  }

  private String text(String variable) {
    return variables.getOrDefault(variable, "").strip();
  }
}
