package io.castellan.compat.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.junit.jupiter.api.extension.Extension;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * A released version of Castellan, compiled from this repository's Git history into {@code target/}
 * on first use. It runs on the current versions of the third-party libraries.
 *
 * <p>A source archive or a shallow clone lacks the Git history. Tests that need a released version
 * then fail in CI and are skipped elsewhere.
 */
public record ReleasedCastellanBuild(String commit) {
  /** Release 0.1, which writes on-disk format version 1. */
  public static final ReleasedCastellanBuild FIRST =
      new ReleasedCastellanBuild("0ef48f01904b1c17661393866d0f538ee2dda5a3");

  /**
   * Release 0.2, which added KRaft-style directories, the web console and the test kit. The
   * console's templates are not compiled, so this build serves no pages.
   */
  public static final ReleasedCastellanBuild SECOND =
      new ReleasedCastellanBuild("dd8ffc71453ed668a3b21cae618e8413f120db9f");

  /** Release 0.3, which added KRaft, AMQP, tiered storage and the schema registry. */
  public static final ReleasedCastellanBuild THIRD =
      new ReleasedCastellanBuild("7cb5ef84522608f02c9ead75ef888fda41bdf1b0");

  /** The sources that need Maven Resolver, ASM or Testcontainers, which this module lacks. */
  private static final Pattern NOT_COMPILED =
      Pattern.compile(".*/(server/clienttools/.*|testkit/build/.*|CastellanContainer\\.java)");

  /**
   * Returns the directory with the release's classes and resources, compiling them on first use.
   */
  public Path classes() {
    Path directory = TestResourceLocator.classes().resolveSibling("release-" + commit);
    Path classes = directory.resolve("classes");
    try {
      Files.createDirectories(directory);
      // Only one caller may compile the release. The synchronized block excludes other threads in
      // this JVM, and the file lock excludes test JVMs that run in parallel.
      synchronized (ReleasedCastellanBuild.class) {
        try (FileChannel file =
                FileChannel.open(
                    directory.resolve("lock"),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE);
            FileLock lock = file.lock()) {
          if (lock.isValid() && !Files.isDirectory(classes)) {
            Files.move(compile(directory), classes);
          }
        }
      }
      return classes;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Starts this released version in {@code directory}, with the same config files and data
   * directories that {@link SingleBrokerClusterProcesses#castellan} uses for the version under
   * test.
   */
  public SingleBrokerClusterProcesses start(Path directory, List<String> brokerLines) {
    int zooKeeperPort = FreePorts.free();
    int kafkaPort = FreePorts.free();
    ServerProcess process =
        start(
            directory,
            ReadinessProbe.zooKeeper(zooKeeperPort).and(ReadinessProbe.kafka(kafkaPort)),
            CastellanProcessLauncher.writeConfigs(
                directory, zooKeeperPort, kafkaPort, brokerLines));
    return new SingleBrokerClusterProcesses(
        process, process, zooKeeperPort, kafkaPort, process.startTime());
  }

  /** Starts this released version with the given options of {@code castellan run}. */
  public ServerProcess start(Path directory, ReadinessProbe ready, List<String> options) {
    return start(classes() + File.pathSeparator + join(libraries()), directory, ready, options);
  }

  /** Runs a command of {@code castellan} on some version's classes, and does not wait for it. */
  public static ServerProcess launch(
      List<Path> classes, Path directory, Map<String, String> environment, List<String> arguments) {
    List<String> command =
        JavaCommandBuilder.command(
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS,
            join(classes) + File.pathSeparator + join(libraries()),
            CastellanProcessLauncher.MAIN_CLASS,
            arguments);
    return ServerProcess.start(
            "castellan", command, directory, environment, () -> true, Await.scaledTimeout(60))
        .withLogErrorCheck(ServerLogErrorScanner.of());
  }

  /** Starts the version under test in the same way. */
  public static ServerProcess startCurrent(
      Path directory, ReadinessProbe ready, List<String> options) {
    return start(CastellanProcessLauncher.classPath(), directory, ready, options);
  }

  private static ServerProcess start(
      String classPath, Path directory, ReadinessProbe ready, List<String> options) {
    List<String> arguments = Stream.concat(Stream.of("run"), options.stream()).toList();
    return CastellanProcessLauncher.start(
        classPath, directory, ready, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS, arguments);
  }

  /** Returns the third-party jars that the server and the test kit are compiled against. */
  public static List<Path> compileLibraries() {
    Stream<Path> junit =
        Stream.of(Extension.class, AnnotationSupport.class, API.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .map(jar -> Path.of(URI.create(jar.toString())));
    return Stream.concat(libraries().stream(), junit).toList();
  }

  /**
   * Compiles the current test kit into an empty directory. Its jar is missing in a build of only
   * this module and its dependencies.
   */
  public static Path currentTestKit(Path directory) throws IOException {
    Path classes = directory.resolve("classes");
    List<Path> classPath = new ArrayList<>(currentClasses());
    classPath.addAll(compileLibraries());
    javac(
        directory, CastellanProcessLauncher.home().resolve("testkit/src/main"), classPath, classes);
    return classes;
  }

  /** Returns the server's third-party jars. */
  public static List<Path> libraries() {
    return serverClassPath().filter(entry -> !isBuiltHere(entry)).toList();
  }

  /**
   * Returns the jars or class directories of the current Castellan build, without third-party
   * libraries.
   */
  public static List<Path> currentClasses() {
    return serverClassPath().filter(ReleasedCastellanBuild::isBuiltHere).toList();
  }

  private static Stream<Path> serverClassPath() {
    return Stream.of(CastellanProcessLauncher.classPath().split(File.pathSeparator)).map(Path::of);
  }

  private static boolean isBuiltHere(Path entry) {
    return Files.isDirectory(entry) || String.valueOf(entry.getFileName()).startsWith("castellan-");
  }

  private Path compile(Path directory) throws IOException {
    Path work = Files.createTempDirectory(directory, "build");
    Path log = work.resolve("log");
    Path archive = work.resolve("sources.zip");
    List<String> export = new ArrayList<>(List.of("git", "archive", "-o", archive.toString()));
    export.add(commit);
    export.addAll(List.of(":(glob)**/src/main/**", ":(exclude)compat-tests", ":(exclude)desugar"));
    boolean exported = run(CastellanProcessLauncher.home(), log, export) == 0;
    assumeTrue(exported || System.getenv("CI") != null, "commit " + commit + " is not available");
    if (!exported) {
      throw new IllegalStateException(
          "Cannot export " + commit + ": " + ServerLogFileTailReader.of(log, 10));
    }
    runJdkTool(work, log, "jar", "xf", archive.toString());

    Path classes = Files.createDirectory(work.resolve("classes"));
    try (Stream<Path> files = Files.walk(work)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String[] parts = work.relativize(file).toString().split("/src/main/resources/", 2);
        if (parts.length == 2) {
          Path resource = classes.resolve(parts[1]);
          Files.createDirectories(resource.resolveSibling(""));
          Files.move(file, resource);
        }
      }
    }
    javac(work, work, compileLibraries(), classes);
    return classes;
  }

  private static void javac(Path work, Path sources, List<Path> classPath, Path classes)
      throws IOException {
    try (Stream<Path> files = Files.walk(sources)) {
      Files.write(
          work.resolve("sources"),
          files
              .map(Path::toString)
              .filter(name -> name.endsWith(".java") && !NOT_COMPILED.matcher(name).matches())
              .map(name -> '"' + name + '"')
              .toList());
    }
    runJdkTool(
        work,
        work.resolve("log"),
        "javac",
        "-J-XX:TieredStopAtLevel=1",
        "-J-XX:+UseSerialGC",
        "--release=17",
        "-parameters",
        "-proc:none",
        "-encoding",
        "UTF-8",
        "-cp",
        join(classPath),
        "-d",
        classes.toString(),
        "@sources");
  }

  private static void runJdkTool(Path directory, Path log, String tool, String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", tool).toString());
    command.addAll(List.of(arguments));
    assertEquals(0, run(directory, log, command), () -> ServerLogFileTailReader.of(log, 40));
  }

  /** Runs a command and returns its exit code, or 127 if the program does not exist. */
  private static int run(Path directory, Path log, List<String> command) {
    try {
      return new ProcessBuilder(command)
          .directory(directory.toFile())
          .redirectErrorStream(true)
          .redirectOutput(log.toFile())
          .start()
          .waitFor();
    } catch (IOException notInstalled) {
      return 127;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  private static String join(List<Path> entries) {
    return entries.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
  }
}
