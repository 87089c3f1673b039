package io.castellan.compat.client;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartitionInfo;

/**
 * Creates a topic and prints the seconds until every partition has a leader. Arguments: {@code
 * BOOTSTRAP TOPIC PARTITIONS}.
 */
public final class TopicCreationBenchmarkClient {
  private static final int TIMEOUT_MS = 300_000;

  private TopicCreationBenchmarkClient() {}

  public static void main(String[] args) throws Exception {
    int partitions = Integer.parseInt(args[2]);
    try (Admin admin =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                args[0],
                "request.timeout.ms",
                TIMEOUT_MS,
                "default.api.timeout.ms",
                TIMEOUT_MS))) {
      admin.describeCluster().nodes().get();
      long startNanos = System.nanoTime();
      admin
          .createTopics(
              List.of(new NewTopic(args[1], partitions, (short) 1)),
              new CreateTopicsOptions().timeoutMs(TIMEOUT_MS))
          .all()
          .get();
      while (countPartitionsWithLeader(admin, args[1]) < partitions) {
        Thread.onSpinWait();
      }
      System.out.println((System.nanoTime() - startNanos) / 1e9);
    }
  }

  private static long countPartitionsWithLeader(Admin admin, String topic) throws Exception {
    return admin
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get()
        .get(topic)
        .partitions()
        .stream()
        .map(TopicPartitionInfo::leader)
        .filter(leader -> leader != null && !leader.isEmpty())
        .count();
  }
}
