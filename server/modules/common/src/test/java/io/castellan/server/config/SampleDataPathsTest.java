package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SampleDataPathsTest {
  @TempDir Path home;
  @TempDir Path workingDir;
  @TempDir Path configDir;

  @Test
  void samplePathsAreInTheInstallationAndOthersStay() throws IOException {
    ConfigFile file = resolve("log.dirs=data/kafka, data/kafka-2,mine,/abs");

    assertEquals(
        home + "/data/kafka," + home + "/data/kafka-2,mine,/abs", file.values().get("log.dirs"));
    assertEquals(List.of(), file.warnings(""));
  }

  @Test
  void dataUnderTheWorkingDirectoryIsKeptWithAllDirectoriesOfTheFile() throws IOException {
    Files.createDirectories(home.resolve("data/zookeeper"));
    Files.createDirectories(workingDir.resolve("data/zookeeper"));

    ConfigFile file = resolve("dataDir=data/zookeeper\ndataLogDir=data/zookeeper-log");

    assertEquals("data/zookeeper", file.values().get("dataDir"));
    assertEquals("data/zookeeper-log", file.values().get("dataLogDir"));
    assertLinesMatch(
        List.of(".*line 1: dataDir .* path=" + workingDir + "/data/zookeeper", ".*dataLogDir .*"),
        file.warnings(""));
  }

  @Test
  void dataBesideTheFileIsFoundFromAnotherDirectory() throws IOException {
    Path data = Files.createDirectories(configDir.resolve("data/kafka"));

    assertEquals(data.toString(), resolve("log.dirs=data/kafka").values().get("log.dirs"));
  }

  @Test
  void configWithOtherNamesStaysRelativeToTheWorkingDirectory() throws Exception {
    assertEquals("data/kafka-logs", resolve("log.dirs=data/kafka-logs").values().get("log.dirs"));
  }

  private ConfigFile resolve(String text) throws IOException {
    Path location = Files.writeString(configDir.resolve("copy"), text);
    ConfigFile file = ConfigFile.ofKafka(location);
    SampleDataPaths.resolve(file, location, workingDir, home, "log.dirs", "dataDir", "dataLogDir");
    return file;
  }
}
