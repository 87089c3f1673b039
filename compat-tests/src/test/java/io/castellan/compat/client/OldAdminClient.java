package io.castellan.compat.client;

import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * Creates the topics {@code kept} and {@code deleted} and deletes the second, using only what the
 * admin client of Kafka 0.11 has. Prints the error of creating the first again. Argument: {@code
 * BOOTSTRAP}.
 */
public final class OldAdminClient {
  private OldAdminClient() {}

  public static void main(String[] args) throws Exception {
    Properties config = new Properties();
    config.put("bootstrap.servers", args[0]);
    try (AdminClient admin = AdminClient.create(config)) {
      NewTopic kept = new NewTopic("kept", 2, (short) 1);
      admin.createTopics(List.of(kept, new NewTopic("deleted", 1, (short) 1))).all().get();
      admin.deleteTopics(List.of("deleted")).all().get();
      try {
        admin.createTopics(List.of(kept)).all().get();
      } catch (ExecutionException e) {
        System.out.println(e.getCause());
      }
    }
  }
}
