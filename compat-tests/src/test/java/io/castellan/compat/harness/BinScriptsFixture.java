package io.castellan.compat.harness;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.castellan.testing.ThirdParty;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A temporary Castellan installation for testing the {@code bin/} scripts. It has copies of the
 * scripts, and links to the jars under test. The scripts therefore run without Maven and write
 * their files only inside this installation.
 */
public final class BinScriptsFixture {
  private static final String BUILD = "tested";
  private static final String JAR = "castellan-server.jar";
  private static final String CLASSES =
      "classes-" + Runtime.version().toString().replaceAll("[^0-9A-Za-z.]", "_");
  private static final Path PACKAGED = CastellanLauncher.home().resolve("server/target");
  private static final Path TARGET = TestResourceLocator.classes().resolveSibling("");

  private static @Nullable Path sharedBin;

  private final Path home;

  private BinScriptsFixture(Path home) {
    this.home = home;
  }

  /**
   * Creates an installation in an empty directory. Skips or fails the test if there are no jars.
   */
  public static BinScriptsFixture create(Path home) {
    ThirdParty.require(
        CastellanLauncher.classPath().contains(JAR),
        "The server's jar is missing. Run mvn verify, which packages the server first");
    try {
      Path build = install(home);
      Files.createSymbolicLink(build.resolve(CLASSES + ".jsa"), archive());
      // The scripts use an archive only if this file has the jar's path and time.
      Path jar = build.toRealPath().resolve(JAR);
      Path stamp = Files.writeString(build.resolve(CLASSES + ".jsa.for"), jar + "\n");
      Files.setLastModifiedTime(stamp, Files.getLastModifiedTime(jar));
      // These keep the servers from creating archives of their own.
      Files.createFile(build.resolve(CLASSES + ".jsa.failed"));
      Files.createFile(build.resolve(CLASSES + ".aot.failed"));
      return new BinScriptsFixture(home);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the directory of the installation's jars. */
  private static Path install(Path home) throws IOException {
    Path project = CastellanLauncher.home();
    for (String directory : List.of("bin", "libexec")) {
      try (Stream<Path> scripts = Files.walk(project.resolve(directory))) {
        for (Path script : scripts.toList()) {
          Path copy = home.resolve(project.relativize(script));
          Files.copy(script, copy, StandardCopyOption.COPY_ATTRIBUTES);
        }
      }
    }
    Path build = home.resolve("server/target/dist/" + BUILD);
    Path lib = Files.createDirectories(build.resolve("lib"));
    try (Stream<Path> jars = Files.list(PACKAGED.resolve("lib"))) {
      for (Path jar : jars.toList()) {
        Files.createSymbolicLink(lib.resolve(jar.getFileName()), jar);
      }
    }
    Files.createSymbolicLink(lib.resolve("resolver"), PACKAGED.resolve("resolver-lib"));
    Files.createSymbolicLink(build.resolve(JAR), PACKAGED.resolve(JAR));
    Files.createSymbolicLink(build.resolve("castellan-agent.jar"), agentJar());
    Files.writeString(build.resolve("version"), BUILD + "\n");
    Files.writeString(build.resolveSibling("current"), BUILD + "\n");
    return build;
  }

  /** Returns the class data archive of the jars. The first test JVM that needs it creates it. */
  private static synchronized Path archive() throws IOException {
    Path archive = TARGET.resolve("scripts-" + CLASSES + ".jsa");
    try (FileChannel file = FileChannel.open(TARGET.resolve("scripts.lock"), CREATE, WRITE);
        var _ = file.lock()) {
      long created = archive.toFile().lastModified();
      if (Stream.of(CastellanLauncher.classPath().split(File.pathSeparator))
          .anyMatch(jar -> new File(jar).lastModified() > created)) {
        // The archive has the jars' paths in this directory, so it stays, and anyone may read it.
        Path home = Files.createDirectory(TARGET.resolve("scripts-" + UUID.randomUUID()));
        Path build = install(home);
        new ProcessBuilder("bash", "class-archiver.sh", "jsa")
            .directory(home.resolve("libexec").toFile())
            .redirectErrorStream(true)
            .redirectOutput(home.resolve("archiver.log").toFile())
            .start()
            .onExit()
            .join();
        Files.move(build.resolve(CLASSES + ".jsa"), archive, StandardCopyOption.ATOMIC_MOVE);
      }
    }
    return archive;
  }

  /**
   * Returns the {@code bin} directory of an installation that this JVM's tests share. The
   * checkout's own scripts may run an earlier build.
   */
  public static synchronized Path sharedBin() throws IOException {
    if (sharedBin == null) {
      sharedBin = create(Files.createTempDirectory(TARGET, "scripts")).home.resolve("bin");
    }
    return sharedBin;
  }

  static Path agentJar() {
    return PACKAGED.resolve("castellan-agent.jar");
  }

  /** Returns the command line that runs a script with the given arguments. */
  public List<String> command(String script, String... arguments) {
    return Stream.concat(
            Stream.of(home.resolve("bin").resolve(script).toString()), Stream.of(arguments))
        .toList();
  }
}
