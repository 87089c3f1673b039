package io.castellan.server.kafka.broker;

import io.castellan.server.config.Settings;
import io.castellan.server.config.TieredStorageSettings;
import io.castellan.server.kafka.log.CheckpointFileFormat;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.tier.RemoteLogManager;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Looks in a broker's config and files for signs that tiered storage was used. */
record TieredStorageTraces(Settings settings, LogDirectories directories) {

  boolean existFor(String topic) {
    return hasCustomManager()
        || directories.online().stream()
            .anyMatch(directory ->
                Files.exists(directory.path().resolve(RemoteLogManager.CACHE_DIRECTORY)))
        || directories.locations().entrySet().stream()
            .filter(log -> log.getKey().topic().equals(topic))
            .anyMatch(log -> startsBeforeSegments(log.getValue().directoryOf(log.getKey())));
  }

  /** Only the default manager can be recognized by its metadata topic. */
  private boolean hasCustomManager() {
    return settings.getBoolean(TieredStorageSettings.SYSTEM_KEY)
        && TieredStorageSettings.hasCustomMetadataManager(settings);
  }

  /** Returns whether a log's first leader epoch starts before its first local segment. */
  private static boolean startsBeforeSegments(Path log) {
    Path file = log.resolve(LeaderEpochFileCache.FILE);
    try (Stream<Path> files = Files.list(log)) {
      long firstSegment =
          files
              .map(path -> String.valueOf(path.getFileName()))
              .filter(name -> name.endsWith(SegmentFiles.LOG))
              .map(SegmentFiles::offsetOf)
              .filter(Objects::nonNull)
              .min(Long::compare)
              .orElse(0L);
      List<String[]> epochs = CheckpointFileFormat.read(new CheckpointFile(file), 2);
      return !epochs.isEmpty()
          && CheckpointFileFormat.parseLong(epochs.get(0)[1], file) < firstSegment;
    } catch (IOException | StorageException e) {
      // Log recovery reports the damage.
      return false;
    }
  }
}
