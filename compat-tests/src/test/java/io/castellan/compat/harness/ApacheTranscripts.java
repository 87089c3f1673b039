package io.castellan.compat.harness;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.internals.AppInfoParser;

/**
 * Compares a scenario's transcripts, and keeps Apache's in {@code ~/.cache/castellan-transcripts}
 * once Castellan's has matched it. The key covers all classes and resources of this module, and
 * thus the scenario and the releases. The full matrix always runs Apache.
 */
public final class ApacheTranscripts {
  private final Path cache;
  private final Path inputs;

  ApacheTranscripts(Path cache, Path inputs) {
    this.cache = cache;
    this.inputs = inputs;
  }

  /**
   * Asserts that Castellan's transcript equals Apache's.
   *
   * @param scenario a name that is unique in this module, with the scenario's parameters
   * @param prompt the text that starts each step of a transcript
   */
  public static void assertMatch(
      String scenario, String prompt, Callable<String> apache, Callable<String> castellan)
      throws Exception {
    if (CompatibilityMatrix.isFull()) {
      CliTranscriptAssertions.assertEqual(prompt, apache.call(), castellan.call());
    } else {
      Path cache = Path.of(System.getProperty("user.home"), ".cache", "castellan-transcripts");
      new ApacheTranscripts(cache, TestResourceLocator.classes())
          .compare(scenario, prompt, apache, castellan);
    }
  }

  void compare(String scenario, String prompt, Callable<String> apache, Callable<String> castellan)
      throws Exception {
    Path file = cache.resolve(key(scenario));
    String expected = Files.exists(file) ? Files.readString(file) : apache.call();
    CliTranscriptAssertions.assertEqual(prompt, expected, castellan.call());
    Path unfinished = Files.createTempFile(Files.createDirectories(cache), "unfinished", "");
    Files.move(Files.writeString(unfinished, expected), file, StandardCopyOption.ATOMIC_MOVE);
  }

  private String key(String scenario) throws IOException, NoSuchAlgorithmException {
    MessageDigest digest = MessageDigest.getInstance("SHA-256");
    String clients = AppInfoParser.getVersion();
    digest.update(
        (scenario + MetadataMode.isKraft() + Runtime.version() + clients)
            .getBytes(StandardCharsets.UTF_8));
    try (Stream<Path> files = Files.walk(inputs)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        digest.update(Files.readAllBytes(file));
      }
    }
    return HexFormat.of().formatHex(digest.digest());
  }
}
