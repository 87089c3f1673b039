package io.castellan.compat.harness;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Gives class data archives to the programs that the tests start often. A program's first runs list
 * the classes that they load, which works even if they are killed. Its archive is dumped between
 * two tests, where the delay disturbs no timing. Until then, it borrows the archive of another
 * program with the same class path.
 *
 * <p>The archive of a release, whose jars outlast the checkout, is kept in {@code
 * ~/.cache/castellan-class-archives} for later runs.
 *
 * <p>JUnit loads this extension for every test. The benchmark runs without JUnit, and so without
 * these archives.
 */
public final class ClassArchives implements BeforeAllCallback, BeforeEachCallback {
  /** A dump costs about as much CPU time as it saves in this many starts. */
  static final int STARTS_BEFORE_DUMP = 6;

  private static final Path USER_HOME = Path.of(System.getProperty("user.home"));

  private record Program(String classPath, Path archive) {}

  /** The programs that are listing their classes, by the directory of their lists. */
  private static final Map<Path, Program> LISTING = new ConcurrentHashMap<>();

  /** For each class path, the archive that one of its programs has used last. */
  private static final Map<String, Path> LAST_USED = new ConcurrentHashMap<>();

  private static volatile boolean enabled;

  @Override
  public void beforeAll(ExtensionContext context) {
    enabled = true;
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException, InterruptedException {
    dumpDueArchives();
  }

  /** Returns the JVM options that use a program's archive, or that prepare one. */
  static List<String> flags(String classPath, String mainClass, List<String> arguments) {
    List<File> jars = Stream.of(classPath.split(File.pathSeparator)).map(File::new).toList();
    // The JVM cannot archive classes from a directory.
    if (!enabled || !jars.stream().allMatch(File::isFile)) {
      return List.of();
    }
    String versions =
        jars.stream()
            .map(jar -> List.of(jar, jar.length(), jar.lastModified()).toString())
            .collect(Collectors.joining());
    StringBuilder key =
        new StringBuilder(
            System.getProperty("java.home") + Runtime.version() + mainClass + versions);
    // These options decide which servers Castellan loads.
    key.append(arguments.contains("--zoo-cfg")).append(arguments.contains("--server-properties"));
    Path directory =
        SingleBroker.subdirectory(
            TestResourceLocator.classes().resolveSibling("class-archives"),
            UUID.nameUUIDFromBytes(key.toString().getBytes(StandardCharsets.UTF_8)).toString());
    Path archive =
        jars.stream().map(File::toPath).allMatch(ClassArchives::outlastsCheckout)
            ? USER_HOME.resolve(
                ".cache/castellan-class-archives/" + directory.getFileName() + ".jsa")
            : directory.resolve("classes.jsa");
    if (Files.exists(archive)) {
      LAST_USED.put(versions, archive);
      return List.of("-XX:SharedArchiveFile=" + archive);
    }
    LISTING.put(directory, new Program(classPath, archive));
    String listing = "-XX:DumpLoadedClassList=" + directory.resolve(UUID.randomUUID() + ".list");
    Path borrowed = LAST_USED.get(versions);
    return borrowed == null
        ? List.of(listing)
        : List.of(listing, "-XX:SharedArchiveFile=" + borrowed);
  }

  private static boolean outlastsCheckout(Path jar) {
    return jar.startsWith(USER_HOME) && !jar.startsWith(CastellanLauncher.home());
  }

  static void dumpDueArchives() throws IOException, InterruptedException {
    for (Path directory : List.copyOf(LISTING.keySet())) {
      List<Path> lists;
      try (Stream<Path> files = Files.list(directory)) {
        lists = files.filter(file -> file.toString().endsWith(".list")).toList();
      }
      Program program = lists.size() < STARTS_BEFORE_DUMP ? null : LISTING.remove(directory);
      // Only the test JVM that creates the log dumps. If that fails, the program runs without an
      // archive.
      File log = directory.resolve("dump.log").toFile();
      if (program != null && log.createNewFile()) {
        Path classes = Files.write(directory.resolve("classes"), merge(lists), ISO_8859_1);
        Path unfinished =
            Files.createDirectories(program.archive().resolveSibling(""))
                .resolve(UUID.randomUUID() + ".tmp");
        List<String> command =
            List.of(
                JavaCommandBuilder.JAVA,
                "-Xshare:dump",
                // A dump otherwise uses only the interpreter, to make a reproducible archive.
                "-Xmixed",
                "-XX:TieredStopAtLevel=1",
                "-XX:MetaspaceSize=256m",
                "--enable-native-access=ALL-UNNAMED", // The JVM compares it with a run's.
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:SharedClassListFile=" + classes,
                "-XX:SharedArchiveFile=" + unfinished,
                "-cp",
                program.classPath());
        Process dump =
            new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log).start();
        if (dump.waitFor() == 0) {
          Files.move(unfinished, program.archive(), StandardCopyOption.ATOMIC_MOVE);
        }
      }
    }
  }

  private static Set<String> merge(List<Path> lists) throws IOException {
    Set<String> merged = new LinkedHashSet<>();
    for (Path list : lists) {
      String text = Files.readString(list, ISO_8859_1);
      // The last line may be unfinished. The ids hold only within one list, and so do the classes
      // of other loaders.
      text.substring(0, text.lastIndexOf('\n') + 1)
          .lines()
          .filter(line -> !line.contains(" source: "))
          .forEach(line -> merged.add(line.replaceFirst(" id: .*", "")));
    }
    return merged;
  }
}
