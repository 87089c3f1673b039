package io.castellan.compat.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.TempServerDirectories;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * Compares {@code topic list}, {@code produce} and {@code consume} with Apache's tools, from the
 * start of each process to its exit. Each side gets a new broker of Castellan's for each shape of
 * data.
 */
final class CommandBenchmark {
  private static final double GIB =
      Double.parseDouble(System.getProperty("castellan.bench.gib", "1"));
  private static final String TOPIC = "lines";
  private static final int LISTINGS = 5;
  private static final int TIMEOUT_MINUTES = 20;

  /** The heap and the collector that Apache's scripts choose. */
  private static final List<String> APACHE_JVM =
      List.of(
          "-Xmx512m",
          "-XX:+UseG1GC",
          "-XX:MaxGCPauseMillis=20",
          "-XX:InitiatingHeapOccupancyPercent=35");

  private static final List<Shape> SHAPES =
      List.of(
          new Shape("1 KiB", 1024, 6, false),
          new Shape("100 B", 100, 6, false),
          new Shape("1,000 partitions", 1024, 1000, true));

  /** The size of a value includes its line feed. */
  private record Shape(String label, int valueBytes, int partitions, boolean keyed) {
    long records() {
      return (long) (GIB * (1 << 30) / valueBytes);
    }
  }

  private final boolean apache;
  private final String bootstrap;
  private final Path input;

  private CommandBenchmark(boolean apache, String bootstrap, Path input) {
    this.apache = apache;
    this.bootstrap = bootstrap;
    this.input = input;
  }

  static void measure(BenchmarkRun run) {
    try {
      for (Shape shape : SHAPES) {
        run.add(measure(shape, true), measure(shape, false));
      }
    } catch (IOException | ExecutionException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Map<String, Double> measure(Shape shape, boolean apache)
      throws IOException, ExecutionException, InterruptedException {
    try (var workspace = new TempServerDirectories("bench-cli");
        var servers = BenchmarkMain.startCastellan(workspace);
        Admin admin = Admin.create(Map.of("bootstrap.servers", servers.bootstrap()))) {
      admin.createTopics(List.of(new NewTopic(TOPIC, shape.partitions, (short) 1))).all().get();
      admin
          .listConsumerGroupOffsets("none")
          .all()
          .get(); // Apache's consumer needs the offsets topic.
      var tools =
          new CommandBenchmark(
              apache,
              servers.bootstrap(),
              write(workspace.directory("input").resolve("lines"), shape));
      Map<String, Double> figures = new LinkedHashMap<>();
      if (shape.equals(SHAPES.get(0))) {
        double[] seconds = new double[LISTINGS];
        for (int i = 0; i < LISTINGS; i++) {
          seconds[i] =
              tools.time(
                  ApacheCliTool.TOPICS, "--list", "topic list", bytes -> bytes > TOPIC.length());
        }
        Arrays.sort(seconds);
        figures.put("CLI: topic list, s", seconds[LISTINGS / 2]);
      }
      figures.put(
          "CLI: produce, " + shape.label + ", s",
          tools.time(
              ApacheCliTool.CONSOLE_PRODUCER,
              "--topic " + TOPIC + (shape.keyed ? " --reader-property parse.key=true" : ""),
              "produce " + TOPIC + (shape.keyed ? " -K \\t" : ""),
              bytes -> true));
      figures.put(
          "CLI: consume, " + shape.label + ", s",
          tools.time(
              ApacheCliTool.CONSOLE_CONSUMER,
              "--topic " + TOPIC + " --from-beginning --max-messages " + shape.records(),
              "consume --exit " + TOPIC,
              bytes -> bytes == shape.records() * shape.valueBytes));
      return figures;
    }
  }

  private static Path write(Path file, Shape shape) throws IOException {
    byte[] value = ("x".repeat(shape.valueBytes - 1) + "\n").getBytes(UTF_8);
    try (var out = new BufferedOutputStream(Files.newOutputStream(file), 1 << 20)) {
      for (long i = 0; i < shape.records(); i++) {
        if (shape.keyed) {
          out.write((i + "\t").getBytes(UTF_8));
        }
        out.write(value);
      }
    }
    return file;
  }

  /** Returns the seconds that a command takes, and checks the size of what it writes to a pipe. */
  private double time(
      ApacheCliTool tool, String apacheArguments, String ownArguments, LongPredicate isComplete)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    if (apache) {
      ApacheRelease release = ApacheRelease.TOOLS_4_4_0;
      List<String> flags = new ArrayList<>(APACHE_JVM);
      flags.addAll(release.jvmFlags("OFF"));
      command.addAll(
          JavaCommandBuilder.command(
              flags, release.classPath(), tool.mainClass(release), List.of()));
    } else {
      command.add(System.getProperty("castellan.command"));
    }
    command.addAll(
        List.of(
            ((apache ? apacheArguments : ownArguments) + " --bootstrap-server " + bootstrap)
                .split(" ")));
    Path errors = input.resolveSibling("errors");
    var builder =
        new ProcessBuilder(command).redirectInput(input.toFile()).redirectError(errors.toFile());
    builder.environment().put("CASTELLAN_OPTS", "-Xmx128m");
    long startNanos = System.nanoTime();
    Process process = builder.start();
    var _ =
        process
            .onExit()
            .orTimeout(TIMEOUT_MINUTES, TimeUnit.MINUTES)
            .exceptionally(late -> process.destroyForcibly());
    long bytes = process.getInputStream().transferTo(OutputStream.nullOutputStream());
    if (process.waitFor() != 0 || !isComplete.test(bytes)) {
      throw new IOException(
          (apache ? tool : ownArguments)
              + " failed after printing "
              + bytes
              + " bytes: "
              + Files.readString(errors));
    }
    return (System.nanoTime() - startNanos) / 1e9;
  }
}
