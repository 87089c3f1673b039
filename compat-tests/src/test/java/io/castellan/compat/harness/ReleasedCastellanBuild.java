package io.castellan.compat.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.junit.jupiter.api.extension.Extension;
import org.junit.platform.commons.support.AnnotationSupport;
import org.yaml.snakeyaml.Yaml;

/**
 * A released version of Castellan, compiled from this repository's Git history on first use, and
 * kept in {@code ~/.cache/castellan-releases}. It runs on the current versions of the third-party
 * libraries. The console's templates are not compiled, so it serves no pages.
 *
 * <p>A source archive or a shallow clone lacks the Git history. Tests that need a released version
 * then fail in CI and are skipped elsewhere.
 */
public enum ReleasedCastellanBuild {
  /** Release 0.1, which writes on-disk format version 1. */
  FIRST("0.1", "0ef48f01904b1c17661393866d0f538ee2dda5a3"),

  /** Release 0.2, which added KRaft-style directories, the web console and the test kit. */
  SECOND("0.2", "dd8ffc71453ed668a3b21cae618e8413f120db9f"),

  /** Release 0.3, which added KRaft, AMQP, tiered storage and the schema registry. */
  THIRD("0.3", "7cb5ef84522608f02c9ead75ef888fda41bdf1b0"),

  /** Release 0.4, which added AMQP's tagged fields, the guards' files, backups and the balancer. */
  FOURTH("0.4", "623e89341c28af42711ae51664c395e58223b39d"),

  /** Release 0.5, which added the state file, AMQP's snapshots, encrypted backups and MQTT. */
  FIFTH("0.5", "a572f1afcc0417b69b03b2dd95df2f4166d03a5f");

  /** The only release that CI compiles. */
  public static final ReleasedCastellanBuild LAST = values()[values().length - 1];

  private static final Path CACHE =
      Path.of(System.getProperty("user.home"), ".cache", "castellan-releases");

  private static final List<String> JAVAC_OPTIONS =
      List.of(
          "-XDstringConcat=inline",
          "--release=17",
          "-parameters",
          "-proc:none",
          "-encoding",
          "UTF-8");

  /** The sources that need Maven Resolver, ASM or Testcontainers, which this module lacks. */
  private static final Pattern NOT_COMPILED =
      Pattern.compile(
          ".*/(server/(tool/)?clienttools/.*|testkit/build/.*|CastellanContainer\\.java)");

  /** Releases up to 0.4 log this if a host name lookup outlasts their shutdown. */
  private static final String LATE_LOOKUP_ERROR = "Failed to submit a listener notification task";

  /** Earlier releases log this if a response arrives on an AMQP link that is being closed. */
  private static final String LATE_RESPONSE_ERROR =
      "(?s)RemoteLink - .*a response without a request";

  private final String version;
  private final String commit;

  ReleasedCastellanBuild(String version, String commit) {
    this.version = version;
    this.commit = commit;
  }

  public String commit() {
    return commit;
  }

  public boolean isAtLeast(ReleasedCastellanBuild other) {
    return compareTo(other) >= 0;
  }

  /** Returns the path of one of the release's committed fixtures. */
  public Path fixture(String name) {
    return CastellanLauncher.home()
        .resolve("compat-tests/src/test/releases/" + version + "/" + name);
  }

  @Override
  public String toString() {
    return version;
  }

  /** Returns the counterpart of {@link #currentClasses}. */
  public List<Path> classPath() {
    return List.of(jar());
  }

  /** Returns the jar with the release's classes and resources, compiling them on first use. */
  public Path jar() {
    // The jar links only with the libraries that it was compiled against.
    List<String> inputs = new ArrayList<>(JAVAC_OPTIONS);
    inputs.add(NOT_COMPILED.pattern());
    compileLibraries().stream().map(jar -> "" + jar.getFileName()).sorted().forEach(inputs::add);
    Path jar = CACHE.resolve("%s-%08x.jar".formatted(commit, inputs.hashCode()));
    try {
      return BuildCache.get(jar, this::compile);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts this released version with the given options of {@code castellan run}. */
  public TestServer start(Path directory, ReadinessProbe ready, List<String> options) {
    List<String> arguments = Stream.concat(Stream.of("run"), options.stream()).toList();
    return launch(classPath(), directory, Map.of(), ready, arguments);
  }

  /** Starts {@code castellan run} or {@code rabbitmq-server} on some version's classes. */
  public static TestServer launch(
      List<Path> classes,
      Path directory,
      Map<String, String> environment,
      ReadinessProbe ready,
      List<String> arguments) {
    List<String> command = command(classes, CastellanLauncher.MAIN_CLASS, arguments);
    return TestServer.start(
            "castellan", command, directory, environment, ready, Duration.ofSeconds(60))
        .withLogErrorCheck(
            classes.equals(currentClasses())
                ? ServerLogErrorScanner.of()
                : ServerLogErrorScanner.of(LATE_LOOKUP_ERROR, LATE_RESPONSE_ERROR));
  }

  /** Starts one of this release's tools, such as {@code backup}, and does not wait for it. */
  public TestServer startTool(Path directory, String... arguments) {
    List<String> command =
        command(classPath(), "io.castellan.server.main.KafkaTools", List.of(arguments));
    return TestServer.start(
        arguments[0], command, directory, Map.of(), () -> true, Duration.ofSeconds(60));
  }

  private static List<String> command(List<Path> classes, String main, List<String> arguments) {
    // In the usual order, the current version shares the other tests' class archives.
    String classPath =
        classes.equals(currentClasses())
            ? CastellanLauncher.classPath()
            : join(classes) + File.pathSeparator + join(libraries());
    return JavaCommandBuilder.command(
        CastellanLauncher.flags(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS),
        classPath,
        main,
        arguments);
  }

  /** Returns a class loader for some version's classes, apart from those of the test. */
  public static URLClassLoader loader(List<Path> classes) throws IOException {
    List<URL> urls = new ArrayList<>();
    for (Path entry : Stream.concat(classes.stream(), compileLibraries().stream()).toList()) {
      urls.add(entry.toUri().toURL());
    }
    return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  /** Returns the third-party jars that the server and the test kit are compiled against. */
  private static List<Path> compileLibraries() {
    Stream<Path> testScoped =
        Stream.of(Extension.class, AnnotationSupport.class, API.class, Yaml.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .map(jar -> Path.of(URI.create(jar.toString())));
    return Stream.concat(libraries().stream(), testScoped).toList();
  }

  /**
   * Compiles the current test kit into an empty directory. Its jar is missing in a build of only
   * this module and its dependencies.
   */
  public static Path currentTestKit(Path directory) throws IOException {
    Path classes = directory.resolve("classes");
    List<Path> classPath = new ArrayList<>(currentClasses());
    classPath.addAll(compileLibraries());
    javac(directory, CastellanLauncher.home().resolve("testkit/src/main"), classPath, classes);
    return classes;
  }

  /** Returns the server's third-party jars. */
  private static List<Path> libraries() {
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
    return Stream.of(CastellanLauncher.classPath().split(File.pathSeparator)).map(Path::of);
  }

  private static boolean isBuiltHere(Path entry) {
    return Files.isDirectory(entry) || String.valueOf(entry.getFileName()).startsWith("castellan-");
  }

  private Path compile(Path work) throws IOException {
    Path log = work.resolve("log");
    Path archive = work.resolve("sources.zip");
    List<String> export = new ArrayList<>(List.of("git", "archive", "-o", archive.toString()));
    export.add(commit);
    export.addAll(List.of(":(glob)**/src/main/**", ":(exclude)compat-tests", ":(exclude)desugar"));
    export.add(":(exclude)server/modules/testing");
    boolean exported = run(CastellanLauncher.home(), log, export) == 0;
    assumeTrue(exported || System.getenv("CI") != null, "commit " + commit + " is not available");
    if (!exported) {
      throw new IllegalStateException(
          "Cannot export " + commit + ": " + ServerLogFileTailReader.of(log, 10));
    }

    Path classes = work.resolve("classes");
    Path sources = work.resolve("java");
    try (FileSystem zip = FileSystems.newFileSystem(archive);
        Stream<Path> files = Files.walk(zip.getPath(""))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String[] parts = file.toString().split("/src/main/resources/", 2);
        Path copy = parts.length == 2 ? classes.resolve(parts[1]) : sources.resolve(parts[0]);
        Files.createDirectories(copy.resolveSibling(""));
        Files.copy(file, copy);
      }
    }
    javac(work, sources, compileLibraries(), classes);

    // The JVM archives classes only from jars. This one is not compressed, which speeds up a start.
    Path jar = work.resolve("release.jar");
    ToolProvider packer = ToolProvider.findFirst("jar").orElseThrow();
    assertEquals(0, packer.run(System.out, System.err, "-c0Mf", "" + jar, "-C", "" + classes, "."));
    return jar;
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
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "javac").toString());
    // The trees of all sources stay live, so a heap that has to grow is collected in vain.
    command.addAll(List.of("-J-XX:+UseSerialGC", "-J-Xms1g"));
    JavaCommandBuilder.QUICK_START.forEach(option -> command.add("-J" + option));
    command.addAll(JAVAC_OPTIONS);
    command.addAll(List.of("-cp", join(classPath), "-d", classes.toString(), "@sources"));
    Path log = work.resolve("log");
    assertEquals(0, run(work, log, command), () -> ServerLogFileTailReader.of(log, 40));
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
