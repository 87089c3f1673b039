package io.castellan.server.storage;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.PostCrashDiskStateGenerator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableFileOpsTest {
  @TempDir Path directory;
  @TempDir Path recovered;

  @Test
  void createdParentDirectoriesSurvivePowerLoss() throws IOException {
    FaultyDisk disk = FaultyDisk.over(directory);

    DurableFileOps.createDirectory(disk.root().resolve("data/zookeeper/version-2"));

    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    replay.advanceTo(replay.end());
    replay.afterPowerLoss(recovered);
    assertTrue(Files.isDirectory(recovered.resolve("data/zookeeper/version-2")));
  }
}
