package io.castellan.compat.client;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConsumerGroupOffsetsResult;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Commits an offset for every partition of a topic in each of the groups {@code filled-0}, {@code
 * filled-1} and so on, and repeats this {@code TIMES} times. Arguments: {@code BOOTSTRAP TOPIC
 * PARTITIONS GROUPS TIMES}.
 */
public final class GroupOffsetTestDataWriter {
  private static final int MAX_IN_FLIGHT = 8;

  private GroupOffsetTestDataWriter() {}

  public static void main(String[] args) throws Exception {
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (int partition = 0; partition < Integer.parseInt(args[2]); partition++) {
      offsets.put(new TopicPartition(args[1], partition), new OffsetAndMetadata(partition));
    }
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0]))) {
      Queue<AlterConsumerGroupOffsetsResult> inFlight = new ArrayDeque<>();
      int groups = Integer.parseInt(args[3]);
      int repetitions = Integer.parseInt(args[4]);
      for (int i = 0; i < repetitions * groups; i++) {
        if (inFlight.size() == MAX_IN_FLIGHT) {
          inFlight.remove().all().get();
        }
        inFlight.add(admin.alterConsumerGroupOffsets("filled-" + i % groups, offsets));
      }
      while (!inFlight.isEmpty()) {
        inFlight.remove().all().get();
      }
    }
  }
}
