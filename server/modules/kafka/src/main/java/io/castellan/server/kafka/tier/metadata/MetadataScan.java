package io.castellan.server.kafka.tier.metadata;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Fetched;
import io.castellan.server.lane.Failures;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntFunction;

/** Reads the metadata topic for a tool. Every call blocks, and none is retried. Not thread-safe. */
public final class MetadataScan {
  private static final int NO_BROKER = -1;

  private final MetadataClient client;
  private final List<Integer> leaders;
  private final boolean commitsFirst;
  private final Map<Integer, SegmentMetadataCache> caches = new HashMap<>();

  /**
   * Prepares to read each metadata partition once, when it is first needed.
   *
   * @param leaders the leader of each metadata partition
   * @param commitsFirst whether to write a record first, which a leader that is cut off cannot
   */
  public MetadataScan(
      IntFunction<KafkaSender> brokers, List<Integer> leaders, boolean commitsFirst) {
    this.client = new MetadataClient(brokers, brokers);
    this.leaders = leaders;
    this.commitsFirst = commitsFirst;
  }

  public RemoteSegments segments(RemotePartition partition) throws IOException {
    int index = partition.metadataPartition(leaders.size());
    SegmentMetadataCache cache = caches.get(index);
    if (cache == null) {
      cache =
          read(
              index,
              commitsFirst
                  ? append(
                      MetadataEvent.SegmentUpdated.barrier(
                          partition, NO_BROKER, System.currentTimeMillis()))
                  : await(index, client.listOffset(leader(index), index, TopicCalls.LATEST)));
      caches.put(index, cache);
    }
    return cache.segments(partition);
  }

  /** Records that all segments of a partition have been deleted. */
  public void forget(RemotePartition partition) throws IOException {
    append(
        new MetadataEvent.PartitionDeletion(
            partition,
            NO_BROKER,
            System.currentTimeMillis(),
            MetadataEvent.PartitionDeletion.FINISHED));
  }

  private long append(MetadataEvent event) throws IOException {
    int index = event.partition().metadataPartition(leaders.size());
    return await(index, client.append(leader(index), index, System.currentTimeMillis(), event));
  }

  private SegmentMetadataCache read(int index, long end) throws IOException {
    MetadataCursor cursor = new MetadataCursor();
    cursor.position = await(index, client.listOffset(leader(index), index, TopicCalls.EARLIEST));
    while (cursor.position < end) {
      long before = cursor.position;
      for (Fetched fetched :
          await(
              index,
              client.fetch(leader(index), List.of(MetadataClient.from(index, -1, before, -1))))) {
        if (fetched.error() != ErrorCode.NONE) {
          throw failure(index, MetadataClient.describe(fetched.error()));
        }
        try {
          cursor.apply(fetched.batches());
        } catch (InvalidRecordException | DecodeException | IllegalArgumentException e) {
          throw failure(
              index, "the record at offset " + cursor.position + " is damaged: " + e.getMessage());
        }
      }
      if (cursor.position == before) {
        throw failure(index, "it has no record at offset " + before);
      }
    }
    return cursor.cache;
  }

  private int leader(int index) throws IOException {
    if (leaders.get(index) < 0) {
      throw failure(index, "the partition has no leader");
    }
    return leaders.get(index);
  }

  private static <T> T await(int index, CompletableFuture<T> response) throws IOException {
    try {
      return response.join();
    } catch (CompletionException e) {
      throw failure(index, Failures.message(e));
    }
  }

  private static IOException failure(int index, String cause) {
    return new IOException("Cannot use " + MetadataClient.TOPIC + "-" + index + ": " + cause);
  }
}
