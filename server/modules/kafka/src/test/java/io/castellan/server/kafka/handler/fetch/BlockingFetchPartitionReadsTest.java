package io.castellan.server.kafka.handler.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.log.PartitionLogFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a fetch whose partitions 0, 1 and 3 are on one disk and whose partition 2 is on another.
 */
class BlockingFetchPartitionReadsTest {
  private final ArrayDeque<Runnable> firstDisk = new ArrayDeque<>();
  private final ArrayDeque<Runnable> secondDisk = new ArrayDeque<>();
  private final BlockingFetchPartitionReads reads = new BlockingFetchPartitionReads();
  private final List<String> events = new ArrayList<>();

  BlockingFetchPartitionReadsTest(@TempDir Path root) throws IOException {
    Executor first = firstDisk::add;
    Executor second = secondDisk::add;
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (int i = 0; i < 4; i++) {
        Fetch.Request.Partition requested =
            new Fetch.Request.Partition(i, -1, 0, -1, -1, 1, Uuid.ZERO, Long.MAX_VALUE);
        FetchRequestPartition target = new FetchRequestPartition("t", Uuid.ZERO, requested);
        reads.add(
            new BlockingFetchPartitionReads.Read(
                i, "t", target, null, test.log.view(), i == 2 ? second : first));
      }
    }
  }

  @Test
  void readsRunInOrderOnTheirOwnDisksThreads() {
    reads.forEachAsync(
        read -> events.add("read " + read.index()),
        () -> events.add("done"),
        e -> events.add("failed"));
    firstDisk.remove().run();
    assertEquals(List.of("read 0", "read 1"), events);
    assertTrue(firstDisk.isEmpty(), "the first disk is free while the second is stalled");
    secondDisk.remove().run();
    assertEquals(List.of("read 0", "read 1", "read 2"), events);
    firstDisk.remove().run();
    assertEquals(List.of("read 0", "read 1", "read 2", "read 3", "done"), events);
  }

  @Test
  void exceptionInOnePartitionReadSkipsRemainingPartitions() {
    reads.forEachAsync(
        read -> {
          throw new IllegalStateException("failed " + read.index());
        },
        () -> events.add("done"),
        e -> events.add(String.valueOf(e.getMessage())));
    firstDisk.remove().run();
    assertEquals(List.of("failed 0"), events);
    assertTrue(firstDisk.isEmpty() && secondDisk.isEmpty());
  }
}
