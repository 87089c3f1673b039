package io.castellan.server.kafka.controller;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkServers;
import io.castellan.server.zkclient.ZkSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests that a session expiry during a read does not make the unread data look deleted. */
final class ClusterReaderTest extends MemberFixture {
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final List<Object> told = new ArrayList<>();

  @Test
  void reportsNoPartialBrokerListOnSessionExpiry() throws Exception {
    put("/brokers", null);
    put("/brokers/ids", null);
    put("/brokers/ids/1", "{}");
    readThroughAnExpiry(reader -> reader.brokers(told::add));
    assertEquals(List.of(), told);
  }

  @Test
  void reportsNoPartialTopicListOnSessionExpiry() throws Exception {
    put("/brokers", null);
    put("/brokers/topics", null);
    put("/brokers/topics/t", "{\"version\":1,\"partitions\":{\"0\":[1]}}");
    readThroughAnExpiry(reader -> reader.topics(List.of("t"), Map.of(), told::add));
    readThroughAnExpiry(
        reader -> reader.names("/brokers", n -> reader.topics(n, Map.of(), told::add)));
    assertEquals(List.of(), told);
  }

  /** Ends the session after the first response has arrived, so that the follow-up reads fail. */
  private void readThroughAnExpiry(Consumer<ClusterReader> reading) throws Exception {
    ZkClient client =
        ZkClient.start(
            ZkServers.tcp(transport, List.of(zookeeper.address())),
            new ZkSettings("", 5000),
            tasks::add,
            new Silent());
    reading.accept(new ClusterReader(new Znodes(client, new ZnodeAccess(false))));
    nextTask().run(); // Handles the session's connect event.
    Runnable answer = nextTask();
    client.close();
    answer.run();
    nextTask().run();
  }

  private Runnable nextTask() throws InterruptedException {
    return requireNonNull(tasks.poll(60, TimeUnit.SECONDS));
  }
}
