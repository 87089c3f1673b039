package io.castellan.compat.release;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.TempServerDirectories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The committed archives of what each release stored. Each has the directory {@code data}, and in
 * {@code contents.txt} what clients read from the release. With {@code -Dcastellan.record=true}, a
 * release writes those that are missing, which needs GNU tar.
 */
final class DataFixtures {
  /** Lets a release fill {@code data} in an empty directory, and returns the contents. */
  interface Recorder {
    List<String> record(Path directory) throws Exception;
  }

  private static final String CONTENTS = "contents.txt";

  /** The boot id and the host name are replaced, so that a fixture opens alike on every machine. */
  private static final Map<String, String> ANONYMIZED =
      Map.of(
          ".castellan_machine_start",
          new UUID(0, 0).toString(),
          ".castellan_session_owner",
          "another host");

  private DataFixtures() {}

  /** Unpacks a fixture, and returns its contents. */
  static List<String> unpack(
      ReleasedCastellanBuild release, String name, Path directory, Recorder recorder)
      throws Exception {
    Path archive = release.fixture(name + ".tar.gz");
    if (!Files.exists(archive)) {
      assertTrue(
          Boolean.getBoolean("castellan.record"),
          archive + " does not exist. Run the test with -Dcastellan.record=true");
      Path source = Files.createDirectory(directory.resolve("recording"));
      Files.write(source.resolve(CONTENTS), recorder.record(source));
      pack(source, archive);
      TempServerDirectories.delete(source);
    }
    run(directory, "tar", "-xmzf", archive.toString());
    return Files.readAllLines(directory.resolve(CONTENTS));
  }

  private static void pack(Path source, Path archive) throws Exception {
    try (Stream<Path> files = Files.walk(source)) {
      for (Path file : files.toList()) {
        String text = ANONYMIZED.get(String.valueOf(file.getFileName()));
        if (text != null) {
          Files.writeString(file, text);
        }
      }
    }
    Files.createDirectories(archive.resolveSibling(""));
    // AMQP's reserve only occupies disk space.
    run(
        source,
        "tar",
        "-cSzf",
        archive.toString(),
        "--sort=name",
        "--owner=:0",
        "--group=:0",
        "--exclude=castellan-amqp.reserve",
        CONTENTS,
        "data");
  }

  private static void run(Path directory, String... command) throws Exception {
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), output);
  }
}
