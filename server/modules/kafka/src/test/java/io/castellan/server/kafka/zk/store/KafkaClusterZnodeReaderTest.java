package io.castellan.server.kafka.zk.store;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.zk.controller.BrokerMembershipTestBase;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests that a session expiry during a read does not make the unread data look deleted. */
final class KafkaClusterZnodeReaderTest extends BrokerMembershipTestBase {
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final List<Object> results = new ArrayList<>();

  @Test
  void reportsNoPartialBrokerListOnSessionExpiry() throws Exception {
    put("/brokers", null);
    put("/brokers/ids", null);
    put("/brokers/ids/1", "{}");
    readDuringSessionExpiry(reader -> reader.brokers(results::add));
    assertEquals(List.of(), results);
  }

  @Test
  void reportsNoPartialTopicListOnSessionExpiry() throws Exception {
    put("/brokers", null);
    put("/brokers/topics", null);
    put("/brokers/topics/t", "{\"version\":1,\"partitions\":{\"0\":[1]}}");
    readDuringSessionExpiry(reader -> reader.topics(List.of("t"), Map.of(), results::add));
    readDuringSessionExpiry(
        reader -> reader.childNames("/brokers", n -> reader.topics(n, Map.of(), results::add)));
    assertEquals(List.of(), results);
  }

  /** Ends the session after the first response has arrived, so that the follow-up reads fail. */
  private void readDuringSessionExpiry(Consumer<KafkaClusterZnodeReader> reading) throws Exception {
    ZkClient client =
        ZkClient.start(
            ZkClientConnectionConfig.tcp(transport, List.of(zookeeper.address())),
            new ZkClientSettings("", 5000),
            tasks::add,
            new NoOpSessionListener());
    reading.accept(
        new KafkaClusterZnodeReader(new RetryingZkClient(client, new BrokerZnodeAclPolicy(false))));
    nextTask().run(); // Handles the session's connect event.
    Runnable firstResponse = nextTask();
    client.close();
    firstResponse.run();
    nextTask().run();
  }

  private Runnable nextTask() throws InterruptedException {
    return requireNonNull(tasks.poll(60, TimeUnit.SECONDS));
  }
}
