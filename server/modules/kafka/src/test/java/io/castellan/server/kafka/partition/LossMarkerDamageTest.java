package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.ReplicaDataLossMarkerFile;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.storage.BitFlips;
import io.castellan.server.storage.StateFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes single bits of the files that record a loss, which must never be understated. */
class LossMarkerDamageTest {
  private static final TopicPartition LOST = new TopicPartition("t", 1);

  @TempDir Path root;

  @Test
  void damagedOffsetMeansThatEverythingIsFetchedAgain() throws Exception {
    Path file = root.resolve(ReplicaDataLossMarkerFile.NAME);
    Files.writeString(file, "1234\n");
    assertEquals(
        OptionalLong.of(1234), ReplicaDataLossMarkerFile.read(root), "as releases wrote it");
    ReplicaDataLossMarkerFile.write(root, 1234);
    assertEquals(OptionalLong.of(1234), ReplicaDataLossMarkerFile.read(root));
    BitFlips.forEach(
        file,
        Integer.MAX_VALUE,
        bit -> assertEquals(OptionalLong.of(0), ReplicaDataLossMarkerFile.read(root), bit));
  }

  @Test
  void lostLogStaysListed() throws Exception {
    try (LogDirectory directory = LogDirectory.open(root)) {
      directory.state().addLost(Map.of(LOST, 42L));
    }
    assertEquals(42L, listed());
    for (String file : List.of(StateFile.NAME, ".castellan_new_disk")) {
      BitFlips.forEach(
          root.resolve(file), Integer.MAX_VALUE, bit -> assertEquals(42L, listed(), bit));
    }
  }

  private @Nullable Long listed() {
    try (LogDirectory directory = LogDirectory.open(root)) {
      return directory.state().lost(LOST);
    }
  }
}
