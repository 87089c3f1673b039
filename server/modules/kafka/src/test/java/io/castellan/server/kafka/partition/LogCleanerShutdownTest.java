package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogConfigFixtures;
import io.castellan.server.kafka.log.cleaner.LogCleanerBuffers;
import io.castellan.server.kafka.partition.cleaner.LogCleaner;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import io.castellan.testing.Await;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogCleanerShutdownTest {
  private static final TopicPartition PARTITION = new TopicPartition("compacted", 0);

  /** Far more than any other direct buffer that is allocated during the test. */
  private static final int BUFFER_BYTES = 16 << 20;

  @Test
  void closingCleanerFreesBuffersOfCompactionThatWaitsForStorageLane(@TempDir Path root)
      throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Predicate<SimulatedFileOperation> cleanedFsync =
        SimulatedFileOperation.of(Kind.FSYNC, ".log.cleaned");
    CompletableFuture<Void> storageLaneResumes = new CompletableFuture<>();
    Lane maintenance = new Lane("maintenance", 100, Clock.SYSTEM, this::fail);
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(
            List.of(disk.root().resolve("a")), Map.of("segment.bytes", "300"))) {
      broker.becomeLeader(PARTITION, 1);
      for (int i = 0; i < 3; i++) {
        broker.assertAppends(PARTITION, "x".repeat(200));
      }
      PartitionHandle partition = broker.find(PARTITION);
      partition.updateConfig(LogConfigFixtures.with(Map.of("cleanup.policy", "compact")));
      long limit = usedDirectBytes() + BUFFER_BYTES / 2;
      disk.hangWhen(cleanedFsync);
      try {
        try (LogCleaner cleaner =
                new LogCleaner(
                    broker.logManager,
                    broker.replicaManager.registry(),
                    maintenance,
                    threads -> new LaneGroup("cleaner", threads, 100, Clock.SYSTEM, this::fail),
                    directory -> {});
            maintenance) {
          maintenance.start();
          cleaner.update(
              new LogCleaner.Config(
                  1,
                  50,
                  new LogCleanerBuffers.Limits(1 << 20, 0.9, BUFFER_BYTES),
                  Double.MAX_VALUE));
          Await.strictly(() -> disk.count(cleanedFsync) > 0);
          assertTrue(usedDirectBytes() > limit, "the compaction has allocated its buffers");
          partition.lane().executeOnLaneThread(storageLaneResumes::join);
          disk.heal();
        }
        assertTrue(usedDirectBytes() < limit, "the buffers were freed");
      } finally {
        disk.heal();
        storageLaneResumes.complete(null);
      }
    }
  }

  @Test
  void cleanerThreadThatStopsAfterErrorIsCountedAsDead(@TempDir Path root) throws Exception {
    String deadThreads = "DeadThreadCount";
    MetricRegistry metrics = new MetricRegistry();
    Lane maintenance = new Lane("maintenance", 100, Clock.SYSTEM, this::fail);
    CompletableFuture<LaneGroup> cleanerLanes = new CompletableFuture<>();
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(root), Map.of());
        LogCleaner cleaner =
            new LogCleaner(
                broker.logManager,
                broker.replicaManager.registry(),
                maintenance,
                threads -> {
                  cleanerLanes.complete(
                      new LaneGroup("cleaner", threads, 100, Clock.SYSTEM, (lane, error) -> {}));
                  return cleanerLanes.join();
                },
                directory -> {});
        maintenance) {
      cleaner.declareMetrics(metrics);
      maintenance.start();
      cleaner.update(
          new LogCleaner.Config(
              1, 50, new LogCleanerBuffers.Limits(1 << 20, 0.9, 1 << 20), Double.MAX_VALUE));
      CompletableFuture.runAsync(() -> {}, maintenance).get();
      assertEquals(0, GaugeReader.read(metrics, deadThreads));

      cleanerLanes
          .join()
          .all()
          .get(0)
          .execute(() -> {
            throw new IllegalStateException("simulated bug in the cleaner");
          });

      Await.strictly(() -> GaugeReader.read(metrics, deadThreads) == 1);
    }
  }

  private static long usedDirectBytes() {
    return UnpooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
  }

  private void fail(Lane lane, Throwable error) {
    throw new AssertionError(lane.name(), error);
  }
}
