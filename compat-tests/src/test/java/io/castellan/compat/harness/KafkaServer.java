package io.castellan.compat.harness;

import io.castellan.server.tool.storagetool.StorageTool;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The program that runs or formats a node of a {@link KafkaCluster}. */
public enum KafkaServer {
  APACHE_2_7(ApacheRelease.KAFKA_2_7_2),
  APACHE_3_4(ApacheRelease.KAFKA_3_4_1),
  APACHE_3_9(ApacheRelease.KAFKA_3_9_2),
  APACHE_4_0(ApacheRelease.KAFKA_4_0_1),
  APACHE_4_4(ApacheRelease.KAFKA_4_4_0),
  CASTELLAN(null);

  private final @Nullable ApacheRelease release;

  KafkaServer(@Nullable ApacheRelease release) {
    this.release = release;
  }

  public static KafkaServer of(ApacheRelease release) {
    return Stream.of(values())
        .filter(server -> server.release == release)
        .findFirst()
        .orElseThrow();
  }

  /** Returns null for Castellan. */
  @Nullable ApacheRelease release() {
    return release;
  }

  /** Starts the server in the directory of its server.properties. */
  public TestServer start(Path properties, ReadinessProbe ready, List<String> jvmOptions) {
    ApacheRelease apache = apacheRelease();
    return apache == null
        ? CastellanLauncher.kraft(properties, ready, jvmOptions)
        : ApacheServerLauncher.kafka(apache, properties, ready, jvmOptions);
  }

  /**
   * Runs {@code kafka-storage.sh} once for each list of arguments. Every run must succeed.
   * Castellan's runs in this JVM, and so costs far less than Apache's.
   */
  void storage(List<List<String>> runs) {
    ApacheRelease apache = apacheRelease();
    if (apache == null) {
      for (List<String> arguments : runs) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        int exitCode = StorageTool.run(arguments, out, out);
        requireSuccess(
            new CliToolResult(exitCode, output.toString(StandardCharsets.UTF_8), "", ""));
      }
      return;
    }
    try (ApacheCliToolRunner tools = new ApacheCliToolRunner(apache).withSharedClassLoader()) {
      for (List<String> arguments : runs) {
        requireSuccess(tools.run(ApacheCliTool.STORAGE, arguments.toArray(String[]::new)));
      }
    }
  }

  /**
   * Returns null for Castellan, unless {@code castellan.subject=stock} puts Apache in its place.
   */
  private @Nullable ApacheRelease apacheRelease() {
    return release == null && CastellanLauncher.USE_APACHE ? ApacheRelease.KAFKA_4_4_0 : release;
  }

  private void requireSuccess(CliToolResult run) {
    if (run.exitCode() != 0) {
      throw new IllegalStateException("kafka-storage.sh of " + this + " failed: " + run);
    }
  }
}
