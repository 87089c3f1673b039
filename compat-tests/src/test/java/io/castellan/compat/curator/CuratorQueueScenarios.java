package io.castellan.compat.curator;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.queue.DistributedDelayQueue;
import org.apache.curator.framework.recipes.queue.DistributedIdQueue;
import org.apache.curator.framework.recipes.queue.DistributedPriorityQueue;
import org.apache.curator.framework.recipes.queue.DistributedQueue;
import org.apache.curator.framework.recipes.queue.QueueBuilder;
import org.apache.curator.framework.recipes.queue.QueueConsumer;
import org.apache.curator.framework.recipes.queue.QueueSerializer;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.framework.state.ConnectionState;

/** Exercises Curator's distributed queue recipes. */
final class CuratorQueueScenarios implements CuratorRecipeRunner.RecipeSuite {
  private static final int ITEMS = 20;

  @Override
  public void run(CuratorFramework client1, CuratorFramework client2, String root)
      throws Exception {
    checkSimpleQueue(client1, client2, root + "/simple");
    checkOrdering(client1, client2, root + "/plain");
    checkLockingQueue(client1, client2, root + "/locked");
    checkPriorityQueue(client1, client2, root + "/priority");
    checkIdQueue(client1, client2, root + "/ids");
    checkDelayQueue(client1, client2, root + "/delayed");
  }

  private static void checkSimpleQueue(
      CuratorFramework client1, CuratorFramework client2, String path) throws Exception {
    SimpleDistributedQueue recipe1 = new SimpleDistributedQueue(client1, path);
    SimpleDistributedQueue recipe2 = new SimpleDistributedQueue(client2, path);
    for (byte i = 0; i < ITEMS; i++) {
      recipe1.offer(new byte[] {i});
    }
    CuratorRecipeRunner.check("peek returns the first item", recipe2.peek()[0] == 0);
    boolean ordered = true;
    for (byte i = 0; i < ITEMS; i++) {
      ordered &= recipe2.poll(CuratorRecipeRunner.WAIT_SECONDS, TimeUnit.SECONDS)[0] == i;
    }
    CuratorRecipeRunner.check(
        "SimpleDistributedQueue preserves order", ordered && recipe2.poll() == null);
  }

  private static void checkOrdering(CuratorFramework client1, CuratorFramework client2, String path)
      throws Exception {
    RecordingConsumer consumer = new RecordingConsumer();
    try (DistributedQueue<String> producerQueue =
            QueueBuilder.builder(client1, null, new StringQueueSerializer(), path).buildQueue();
        DistributedQueue<String> consumerQueue =
            QueueBuilder.builder(client2, consumer, new StringQueueSerializer(), path)
                .buildQueue()) {
      producerQueue.start();
      consumerQueue.start();
      for (int i = 0; i < ITEMS; i++) {
        producerQueue.put("item " + i);
      }
      boolean ordered = true;
      for (int i = 0; i < ITEMS; i++) {
        ordered &= CuratorRecipeRunner.next(consumer.items).equals("item " + i);
      }
      CuratorRecipeRunner.check("DistributedQueue preserves order", ordered);
    }
  }

  private static void checkLockingQueue(
      CuratorFramework client1, CuratorFramework client2, String path) throws Exception {
    RecordingConsumer consumer = new RecordingConsumer();
    try (DistributedQueue<String> producerQueue =
            QueueBuilder.builder(client1, consumer, new StringQueueSerializer(), path)
                .lockPath(path + "-locks")
                .buildQueue();
        DistributedQueue<String> consumerQueue =
            QueueBuilder.builder(client2, consumer, new StringQueueSerializer(), path)
                .lockPath(path + "-locks")
                .buildQueue()) {
      producerQueue.start();
      consumerQueue.start();
      for (int i = 0; i < ITEMS; i++) {
        producerQueue.put("item " + i);
      }
      for (int i = 0; i < ITEMS; i++) {
        CuratorRecipeRunner.next(consumer.items);
      }
      CuratorRecipeRunner.await(
          "the consumers have released every item",
          () ->
              client1.getChildren().forPath(path).isEmpty()
                  && client1.getChildren().forPath(path + "-locks").isEmpty());
      CuratorRecipeRunner.check("each item is consumed exactly once", consumer.items.isEmpty());
    }
  }

  private static void checkPriorityQueue(
      CuratorFramework client1, CuratorFramework client2, String path) throws Exception {
    RecordingConsumer consumer = new RecordingConsumer();
    try (DistributedPriorityQueue<String> producerQueue =
        QueueBuilder.builder(client1, null, new StringQueueSerializer(), path)
            .buildPriorityQueue(0)) {
      producerQueue.start();
      producerQueue.put("late", 10);
      producerQueue.put("soon", 5);
      producerQueue.put("now", -1);
      CuratorRecipeRunner.check(
          "all puts to the priority queue are flushed",
          producerQueue.flushPuts(5, TimeUnit.SECONDS));
    }
    try (DistributedPriorityQueue<String> consumerQueue =
        QueueBuilder.builder(client2, consumer, new StringQueueSerializer(), path)
            .buildPriorityQueue(0)) {
      consumerQueue.start();
      CuratorRecipeRunner.check(
          "items are consumed in priority order",
          CuratorRecipeRunner.next(consumer.items).equals("now")
              && CuratorRecipeRunner.next(consumer.items).equals("soon")
              && CuratorRecipeRunner.next(consumer.items).equals("late"));
    }
  }

  private static void checkIdQueue(CuratorFramework client1, CuratorFramework client2, String path)
      throws Exception {
    RecordingConsumer consumer = new RecordingConsumer();
    try (DistributedIdQueue<String> producerQueue =
            QueueBuilder.builder(client1, null, new StringQueueSerializer(), path).buildIdQueue();
        DistributedIdQueue<String> consumerQueue =
            QueueBuilder.builder(client2, consumer, new StringQueueSerializer(), path)
                .buildIdQueue()) {
      producerQueue.start();
      producerQueue.put("one", "1");
      producerQueue.put("two", "2");
      CuratorRecipeRunner.await(
          "an item is removed by its id", () -> producerQueue.remove("1") == 1);
      consumerQueue.start();
      CuratorRecipeRunner.check(
          "the remaining item is consumed", CuratorRecipeRunner.next(consumer.items).equals("two"));
    }
  }

  private static void checkDelayQueue(
      CuratorFramework client1, CuratorFramework client2, String path) throws Exception {
    RecordingConsumer consumer = new RecordingConsumer();
    try (DistributedDelayQueue<String> producerQueue =
            QueueBuilder.builder(client1, null, new StringQueueSerializer(), path)
                .buildDelayQueue();
        DistributedDelayQueue<String> consumerQueue =
            QueueBuilder.builder(client2, consumer, new StringQueueSerializer(), path)
                .buildDelayQueue()) {
      producerQueue.start();
      consumerQueue.start();
      long dueMs = System.currentTimeMillis() + 300;
      producerQueue.put("patience", dueMs);
      CuratorRecipeRunner.next(consumer.items);
      CuratorRecipeRunner.check(
          "a delayed item is not consumed early", System.currentTimeMillis() >= dueMs);
    }
  }

  private static final class RecordingConsumer implements QueueConsumer<String> {
    final BlockingQueue<String> items = new LinkedBlockingQueue<>();

    @Override
    public void consumeMessage(String message) {
      items.add(message);
    }

    @Override
    public void stateChanged(CuratorFramework client, ConnectionState state) {}
  }

  private record StringQueueSerializer() implements QueueSerializer<String> {
    @Override
    public byte[] serialize(String item) {
      return item.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public String deserialize(byte[] bytes) {
      return new String(bytes, StandardCharsets.UTF_8);
    }
  }
}
