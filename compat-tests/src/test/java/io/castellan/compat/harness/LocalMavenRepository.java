package io.castellan.compat.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Finds jars in Maven's local repository by their coordinates.
 *
 * <p>A jar's path is derived from its coordinates, so resolving a cached class path needs only file
 * lookups. Missing jars are downloaded by one Maven run that uses the current build's settings, so
 * that mirrors and proxies apply.
 */
final class LocalMavenRepository {
  static final LocalMavenRepository INSTANCE =
      new LocalMavenRepository(
          Path.of(
              systemProperty(
                  "castellan.maven.repository",
                  Path.of(System.getProperty("user.home"), ".m2", "repository").toString())));

  private static final long FETCH_TIMEOUT_MINUTES = 10;

  private final Path root;

  LocalMavenRepository(Path root) {
    this.root = root;
  }

  /**
   * Returns the jars listed in a resource, which has one {@code
   * group:artifact:version[:classifier]} per line.
   */
  synchronized List<Path> jars(String resource) {
    List<MavenCoordinates> required = read(TestResourceLocator.file(resource));
    List<MavenCoordinates> missing =
        required.stream().filter(c -> !Files.isRegularFile(c.pathIn(root))).toList();
    if (!missing.isEmpty()) {
      // A start of Maven costs more than a release's jars do, and CI needs most releases.
      fetchUnderLock(System.getenv("CI") == null ? missing : allReleases());
    }
    return required.stream().map(c -> c.pathIn(root)).toList();
  }

  private static List<MavenCoordinates> allReleases() {
    try (Stream<Path> lists = Files.list(TestResourceLocator.file("releases"))) {
      return lists.flatMap(list -> read(list).stream()).distinct().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<MavenCoordinates> read(Path list) {
    try {
      return Files.readAllLines(list).stream()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .map(MavenCoordinates::parse)
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Downloads the missing jars under a file lock, because two test JVMs may need the same jars at
   * the same time.
   */
  private void fetchUnderLock(List<MavenCoordinates> missing) {
    Path lock = Path.of(System.getProperty("java.io.tmpdir"), "castellan-fetch.lock");
    try (FileChannel file =
            FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock held = file.lock()) {
      List<MavenCoordinates> stillMissing =
          missing.stream().filter(c -> !Files.isRegularFile(c.pathIn(root))).toList();
      if (held.isValid() && !stillMissing.isEmpty()) {
        fetch(stillMissing);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Downloads individual jars without resolving their POMs. Each release's jar list already
   * includes all dependencies, and the parent POM of ZooKeeper 3.9.6 is missing from some mirrors.
   */
  private void fetch(List<MavenCoordinates> missing) {
    System.err.println("Downloading " + missing.size() + " Apache release jars into " + root);
    try {
      Path work = Files.createTempDirectory("castellan-fetch");
      Path pom = work.resolve("pom.xml");
      Path log = work.resolve("maven.log");
      Files.writeString(pom, pom(missing, work.resolve("copies")));
      Path options = Files.createDirectory(work.resolve(".mvn"));
      Files.writeString(options.resolve("jvm.config"), "-Xmx512m");
      // The build's timeouts and retries.
      Files.copy(
          CastellanLauncher.home().resolve(".mvn/maven.config"), options.resolve("maven.config"));
      List<String> command = new ArrayList<>(List.of(maven(), "-B", "-f", pom.toString()));
      command.add("-Dmaven.repo.local=" + root);
      Path settings = Path.of(systemProperty("castellan.maven.settings", ""));
      if (Files.isRegularFile(settings)) {
        command.addAll(List.of("-s", settings.toString()));
      }
      command.add("initialize");
      ProcessBuilder builder = new ProcessBuilder(command);
      // The build's Maven exports its own options, which turn off the optimizing compiler. TLS and
      // checksums are slow without it.
      builder.environment().merge("MAVEN_OPTS", " -XX:TieredStopAtLevel=4", String::concat);
      Process maven =
          builder
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
              .start();
      boolean ended = maven.waitFor(FETCH_TIMEOUT_MINUTES, TimeUnit.MINUTES);
      maven.destroyForcibly();
      if (!ended || maven.exitValue() != 0) {
        throw new IllegalStateException(
            (ended ? "Failed" : "Timed out after " + FETCH_TIMEOUT_MINUTES + " minutes")
                + " downloading Apache release jars with "
                + command
                + "\n"
                + ServerLogFileTailReader.of(log, 40));
      }
      TempServerDirectories.delete(work);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while downloading Apache release jars", e);
    }
  }

  private static String pom(List<MavenCoordinates> missing, Path copies) {
    StringBuilder items = new StringBuilder();
    missing.forEach(c -> items.append(c.artifactItem()));
    return """
    <project>
      <modelVersion>4.0.0</modelVersion>
      <groupId>io.castellan.compat</groupId>
      <artifactId>apache-jars</artifactId>
      <version>1</version>
      <packaging>pom</packaging>
      <build><plugins><plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <executions><execution>
          <phase>initialize</phase>
          <goals><goal>copy</goal></goals>
          <configuration>
            <outputDirectory>%s</outputDirectory>
            <artifactItems>%s</artifactItems>
          </configuration>
        </execution></executions>
      </plugin></plugins></build>
    </project>
    """
        .formatted(copies, items);
  }

  private static String maven() {
    String home = systemProperty("castellan.maven.home", "");
    Path script = Path.of(home, "bin", "mvn");
    return !home.isEmpty() && Files.isExecutable(script) ? script.toString() : "mvn";
  }

  /**
   * Returns a system property, or the default if the build passed it empty or as an unresolved
   * placeholder.
   */
  private static String systemProperty(String name, String defaultValue) {
    String value = System.getProperty(name, "");
    return value.isEmpty() || value.startsWith("${") ? defaultValue : value;
  }

  /** The Maven coordinates of one jar. */
  private record MavenCoordinates(
      String group, String artifact, String version, String classifier) {
    static MavenCoordinates parse(String line) {
      String[] parts = line.strip().split(":", -1);
      if (parts.length < 3 || parts.length > 4) {
        throw new IllegalStateException(
            "Invalid Maven coordinates: "
                + line
                + " (expected: group:artifact:version[:classifier])");
      }
      return new MavenCoordinates(parts[0], parts[1], parts[2], parts.length == 4 ? parts[3] : "");
    }

    Path pathIn(Path root) {
      String file =
          artifact + "-" + version + (classifier.isEmpty() ? "" : "-" + classifier) + ".jar";
      return root.resolve(group.replace('.', '/')).resolve(artifact).resolve(version).resolve(file);
    }

    String artifactItem() {
      return "<artifactItem><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version>%s</artifactItem>"
          .formatted(
              group,
              artifact,
              version,
              classifier.isEmpty() ? "" : "<classifier>" + classifier + "</classifier>");
    }
  }
}
