package io.castellan.compat.harness;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Gives class data archives to the class paths that the tests start often. The first runs list the
 * classes that they load, which works even if they are killed. An archive is dumped between two
 * tests, where the delay disturbs no timing.
 *
 * <p>JUnit loads this extension for every test. The benchmark runs without JUnit, and so without
 * these archives.
 */
public final class ClassArchives implements BeforeAllCallback, BeforeEachCallback {
  /**
   * The numbers of starts after which an archive is dumped. A dump costs about as much CPU time as
   * it saves in six starts. The later ones add the classes of a program's other modes.
   */
  static final List<Integer> STARTS_BEFORE_DUMP = List.of(6, 30, 120);

  private static final double MIN_GROWTH = 1.2;
  private static final String ARCHIVE = "classes.jsa";

  /** The class paths whose runs have listed classes since the last test, by directory. */
  private static final Map<Path, String> LISTING = new ConcurrentHashMap<>();

  private static volatile boolean enabled;

  @Override
  public void beforeAll(ExtensionContext context) {
    enabled = true;
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException, InterruptedException {
    dumpDueArchives();
  }

  /** Returns the JVM options that use a class path's archive, and that prepare the next one. */
  static List<String> flags(String classPath) {
    List<File> jars = Stream.of(classPath.split(File.pathSeparator)).map(File::new).toList();
    // The JVM cannot archive classes from a directory.
    if (!enabled || !jars.stream().allMatch(File::isFile)) {
      return List.of();
    }
    StringBuilder key = new StringBuilder(System.getProperty("java.home") + Runtime.version());
    jars.forEach(jar -> key.append(List.of(jar, jar.length(), jar.lastModified())));
    Path directory =
        SingleBrokerClusterProcesses.subdirectory(
            TestResourceLocator.classes().resolveSibling("class-archives"),
            UUID.nameUUIDFromBytes(key.toString().getBytes(StandardCharsets.UTF_8)).toString());
    List<String> flags = new ArrayList<>();
    if (Files.exists(directory.resolve(ARCHIVE))) {
      flags.add("-XX:SharedArchiveFile=" + directory.resolve(ARCHIVE));
    }
    if (!log(directory, STARTS_BEFORE_DUMP.size()).exists()) {
      LISTING.put(directory, classPath);
      flags.add("-XX:DumpLoadedClassList=" + directory.resolve(UUID.randomUUID() + ".list"));
    }
    return flags;
  }

  static void dumpDueArchives() throws IOException, InterruptedException {
    for (Path directory : List.copyOf(LISTING.keySet())) {
      String classPath = LISTING.remove(directory);
      List<Path> lists;
      try (Stream<Path> files = Files.list(directory)) {
        lists = files.filter(file -> file.toString().endsWith(".list")).toList();
      }
      long round = STARTS_BEFORE_DUMP.stream().filter(starts -> starts <= lists.size()).count();
      // Only the test JVM that creates the log dumps.
      if (classPath != null && round > 0 && log(directory, round).createNewFile()) {
        dump(directory, round, classPath, merge(lists));
      }
    }
  }

  private static File log(Path directory, long round) {
    return directory.resolve(round + ".log").toFile();
  }

  /** If this fails, the program runs with the archive that it had, if any. */
  private static void dump(Path directory, long round, String classPath, Set<String> classes)
      throws IOException, InterruptedException {
    Path archived = directory.resolve("classes");
    Path list = Files.write(directory.resolve(round + ".classes"), classes, ISO_8859_1);
    if (Files.size(list) < MIN_GROWTH * archived.toFile().length()) {
      return;
    }
    Path unfinished = directory.resolve(round + ".jsa");
    ProcessBuilder dump =
        new ProcessBuilder(
            JavaCommandBuilder.JAVA,
            "-Xshare:dump",
            "-Xmx512m",
            "-XX:+UseSerialGC",
            "-XX:SharedClassListFile=" + list,
            "-XX:SharedArchiveFile=" + unfinished,
            "-cp",
            classPath);
    dump.redirectErrorStream(true).redirectOutput(log(directory, round));
    if (dump.start().waitFor() == 0) {
      Files.move(unfinished, directory.resolve(ARCHIVE), StandardCopyOption.ATOMIC_MOVE);
      Files.move(list, archived, StandardCopyOption.ATOMIC_MOVE);
    }
  }

  private static Set<String> merge(List<Path> lists) throws IOException {
    Set<String> merged = new LinkedHashSet<>();
    for (Path list : lists) {
      String text = Files.readString(list, ISO_8859_1);
      // The last line may be unfinished. Later JDKs add ids that hold only within one list, and the
      // classes of other loaders.
      text.substring(0, text.lastIndexOf('\n') + 1)
          .lines()
          .filter(line -> !line.contains(" source: "))
          .forEach(line -> merged.add(line.replaceFirst(" id: .*", "")));
    }
    return merged;
  }
}
