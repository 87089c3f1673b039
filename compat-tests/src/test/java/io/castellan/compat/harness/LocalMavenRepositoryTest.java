package io.castellan.compat.harness;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalMavenRepositoryTest {
  @Test
  void downloadsWithTheOptimizingCompilerWhateverTheBuildUses(@TempDir Path home) throws Exception {
    Path maven = Files.createDirectory(home.resolve("bin")).resolve("mvn");
    Files.writeString(maven, "#!/bin/sh\nprintf %s \"$MAVEN_OPTS\" >\"$0.options\"\n");
    assertTrue(maven.toFile().setExecutable(true));
    String before = System.getProperty("castellan.maven.home", "");
    System.setProperty("castellan.maven.home", home.toString());
    try {
      new LocalMavenRepository(home.resolve("repository")).jars("releases/aiven-1.0.0.jars");
    } finally {
      System.setProperty("castellan.maven.home", before);
    }

    String options = Files.readString(home.resolve("bin/mvn.options"));
    assertTrue(options.endsWith(" -XX:TieredStopAtLevel=4"), options);
  }
}
