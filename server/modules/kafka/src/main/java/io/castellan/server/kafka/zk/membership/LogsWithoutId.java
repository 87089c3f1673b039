package io.castellan.server.kafka.zk.membership;

import static io.castellan.server.kafka.common.FutureAwaiter.await;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.zk.data.TopicZnode;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.lane.Lane;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Judges logs that have no topic id. In ZooKeeper mode most are simply from before Kafka 2.8. */
final class LogsWithoutId {
  private LogsWithoutId() {}

  /** Returns those that were last written before their topic's znode was created. Blocks. */
  static Set<TopicPartition> olderThanTopic(
      LogDirectories directories, RetryingZkClient znodes, Lane lane) throws Exception {
    Map<TopicPartition, Long> writtenMs = new HashMap<>();
    directories
        .locations()
        .forEach((partition, directory) -> {
          Path log = directory.directoryOf(partition);
          if (PartitionMetadataFile.readIfValid(log) == null) {
            writtenMs.put(partition, lastWriteMs(log));
          }
        });
    Set<TopicPartition> older = new HashSet<>();
    CompletableFuture<Set<TopicPartition>> done = new CompletableFuture<>();
    lane.execute(() ->
        znodes.forEach(
            writtenMs.entrySet(),
            (log, next) ->
                znodes.exists(
                    TopicZnode.path(log.getKey().topic()),
                    false,
                    topic -> {
                      if (!topic.isOk() || topic.get().stat().ctimeMs() > log.getValue()) {
                        older.add(log.getKey());
                      }
                      next.run();
                    }),
            () -> done.complete(older)));
    return await(done);
  }

  private static long lastWriteMs(Path log) {
    long lastMs = 0;
    try (DirectoryStream<Path> segments = Files.newDirectoryStream(log, "*.log")) {
      for (Path segment : segments) {
        lastMs = Math.max(lastMs, Files.getLastModifiedTime(segment).toMillis());
      }
      return lastMs == 0 ? Long.MAX_VALUE : lastMs;
    } catch (IOException | DirectoryIteratorException e) {
      return Long.MAX_VALUE; // Loading the log reports it.
    }
  }
}
