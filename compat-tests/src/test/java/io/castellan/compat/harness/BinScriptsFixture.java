package io.castellan.compat.harness;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A temporary Castellan installation for testing the {@code bin/} scripts. It contains copies of
 * the scripts and a fake build output that points to the classes under test. The scripts therefore
 * run without Maven and write their files only inside this installation.
 */
public final class BinScriptsFixture {
  private static final String BUILD = "tested";

  private static @Nullable Path sharedBin;

  private final Path home;

  private BinScriptsFixture(Path home) {
    this.home = home;
  }

  /**
   * Creates a Castellan installation for testing the {@code bin} scripts, in an empty directory.
   */
  public static BinScriptsFixture create(Path home) {
    try {
      Path project = CastellanLauncher.home();
      for (String directory : List.of("bin", "libexec")) {
        try (Stream<Path> scripts = Files.walk(project.resolve(directory))) {
          for (Path script : scripts.toList()) {
            Path copy = home.resolve(project.relativize(script));
            Files.copy(script, copy, StandardCopyOption.COPY_ATTRIBUTES);
          }
        }
      }
      Path target = home.resolve("server").resolve("target");
      Files.createDirectories(target.resolve("lib"));
      Path build = Files.createDirectories(target.resolve("dist").resolve(BUILD));
      writeJar(target.resolve("castellan-server.jar"));
      writeJar(build.resolve("castellan-server.jar"));
      Files.createSymbolicLink(
          Files.createDirectory(build.resolve("lib")).resolve("resolver"), resolverJars());
      Files.createSymbolicLink(build.resolve("castellan-agent.jar"), agentJar());
      Files.writeString(build.resolve("version"), BUILD + "\n");
      // Create the marker file that tells the start script not to try building a class data sharing
      // (CDS) archive. The attempt would fail, because the JVM cannot archive classes that are
      // loaded from directories.
      String java = Runtime.version().toString().replaceAll("[^0-9A-Za-z.]", "_");
      Files.createFile(build.resolve("classes-" + java + ".jsa.failed"));
      Files.createFile(build.resolve("classes-" + java + ".aot.failed"));
      Files.writeString(target.resolve("dist").resolve("current"), BUILD + "\n");
      return new BinScriptsFixture(home);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the {@code bin} directory of an installation that this JVM's tests share. The
   * checkout's own scripts may run an earlier build.
   */
  public static synchronized Path sharedBin() throws IOException {
    if (sharedBin == null) {
      Path target = TestResourceLocator.classes().resolveSibling("");
      sharedBin = create(Files.createTempDirectory(target, "scripts")).home.resolve("bin");
    }
    return sharedBin;
  }

  /**
   * Returns the directory of the dependency resolver's jars, which the scripts use to download
   * Apache's client tools. {@code mvn package} creates it.
   */
  public static Path resolverJars() {
    return CastellanLauncher.home().resolve("server/target/resolver-lib");
  }

  static Path agentJar() {
    return CastellanLauncher.home().resolve("server/target/castellan-agent.jar");
  }

  /** Writes a jar that contains only a manifest with the main class and class path. */
  private static void writeJar(Path jar) throws IOException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.put(Attributes.Name.MAIN_CLASS, CastellanLauncher.MAIN_CLASS);
    attributes.put(
        Attributes.Name.CLASS_PATH,
        Stream.of(CastellanLauncher.classPath().split(File.pathSeparator))
            .map(entry -> Path.of(entry).toUri().toString())
            .collect(Collectors.joining(" ")));
    try (OutputStream out = Files.newOutputStream(jar);
        JarOutputStream written = new JarOutputStream(out, manifest)) {
      written.finish();
    }
  }

  /** Returns the command line that runs a script with the given arguments. */
  public List<String> command(String script, String... arguments) {
    return Stream.concat(
            Stream.of(home.resolve("bin").resolve(script).toString()), Stream.of(arguments))
        .toList();
  }
}
