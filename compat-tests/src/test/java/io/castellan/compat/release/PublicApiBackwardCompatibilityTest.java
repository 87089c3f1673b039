package io.castellan.compat.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that programs compiled against a release still link and compile against this version. A
 * release's {@code api.txt} has the lines of its signature that the releases before it lack.
 */
class PublicApiBackwardCompatibilityTest {
  private static final String FILE = "api.txt";

  @BeforeAll
  static void recordMissingSignatures() throws Exception {
    for (ReleasedCastellanBuild release : ReleasedCastellanBuild.values()) {
      Path file = release.fixture(FILE);
      if (Boolean.getBoolean("castellan.record") && !Files.exists(file)) {
        Files.createDirectories(file.resolveSibling(""));
        Files.writeString(file, scan(release));
      }
    }
  }

  @Test
  void publicTypesAreBinaryAndSourceCompatibleWithEachRelease(@TempDir Path directory)
      throws IOException {
    List<Path> classes = new ArrayList<>(ReleasedCastellanBuild.currentClasses());
    classes.add(ReleasedCastellanBuild.currentTestKit(directory));
    ApiSignature signature = new ApiSignature();
    try (URLClassLoader current = ReleasedCastellanBuild.loader(classes)) {
      for (ReleasedCastellanBuild release : ReleasedCastellanBuild.values()) {
        signature.add(Files.readString(release.fixture(FILE)));
        assertEquals("", String.join("\n", signature.breaksIn(current)), "since " + release);
      }
    }

    Set<String> api = signature.types();
    assertTrue(api.contains("io.castellan.kafka.protocol.message.Produce$Request"));
    assertTrue(api.contains("io.castellan.server.config.ZooDisk"), "ZooCfg.disk() returns it");
    assertTrue(api.contains("io.castellan.server.config.kraft.KraftConfig"));
    assertTrue(api.contains("io.castellan.testkit.EmbeddedCastellan$Builder"));
    assertFalse(api.contains("io.castellan.server.lane.Lane"), "internal");
  }

  @ParameterizedTest
  @EnumSource
  void signatureIsThatOfTheBuild(ReleasedCastellanBuild release) throws Exception {
    CompatibilityMatrix.sample(release == ReleasedCastellanBuild.LAST);
    assertIterableEquals(scan(release).lines().toList(), Files.readAllLines(release.fixture(FILE)));
  }

  private static String scan(ReleasedCastellanBuild release) throws Exception {
    ApiSignature earlier = new ApiSignature();
    for (ReleasedCastellanBuild other : ReleasedCastellanBuild.values()) {
      if (!other.isAtLeast(release)) {
        earlier.add(Files.readString(other.fixture(FILE)));
      }
    }
    try (URLClassLoader loader = ReleasedCastellanBuild.loader(release.classPath())) {
      return ApiSignature.of(PublicApiScanner.of(release.jar(), loader), loader)
          .textWithout(earlier);
    }
  }
}
