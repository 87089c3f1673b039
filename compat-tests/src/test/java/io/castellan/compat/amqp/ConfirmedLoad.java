package io.castellan.compat.amqp;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;

/**
 * Clients that publish numbered messages with confirms, consume them with acks, and reconnect. No
 * message is published twice, so each has at most one delivery that is not a redelivery.
 *
 * <p>Outside a {@link #burst}, they leave the CPU to the nodes, except in the full matrix.
 */
final class ConfirmedLoad implements AutoCloseable {
  /** Half classic and half quorum, and enough for every node to own some of each. */
  private static final int QUEUES = 12;

  private static final int MAX_UNCONFIRMED = 2000;
  private static final long RECONNECT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long FAST_ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long SLOW_ROUND_NANOS =
      TimeUnit.MILLISECONDS.toNanos(CompatibilityMatrix.isFull() ? 100 : 500);

  private final AtomicLong lastId = new AtomicLong();
  private final Set<Long> confirmed = ConcurrentHashMap.newKeySet();
  private final Set<Long> delivered = ConcurrentHashMap.newKeySet();
  private final Set<Long> deliveredAsNew = ConcurrentHashMap.newKeySet();

  /** Messages whose ack a node has read, as the response to a later request has shown. */
  private final Set<Long> acknowledged = ConcurrentHashMap.newKeySet();

  private final Set<Long> unmarked = ConcurrentHashMap.newKeySet();
  private final AtomicLong returned = new AtomicLong();
  private final AtomicLongArray newestConfirmed = new AtomicLongArray(QUEUES);
  private final AtomicLongArray newestDelivered = new AtomicLongArray(QUEUES);
  private final List<Thread> clients = new ArrayList<>();
  private volatile long burstEndNanos = System.nanoTime();
  private volatile boolean closed;

  /** Starts one client for each port. */
  ConfirmedLoad(List<Integer> ports) {
    for (int port : ports) {
      Thread client = new Thread(() -> reconnect(port), "load-" + port);
      clients.add(client);
      client.start();
    }
  }

  /** Returns a mark that is below the numbers of all messages published from now on. */
  long mark() {
    return lastId.get();
  }

  /** Speeds up until a second after it returns, so that the next fault hits messages in flight. */
  void burst() {
    burstEndNanos = System.nanoTime() + ProcessCluster.PATIENCE.toNanos();
    long mark = mark();
    clients.forEach(LockSupport::unpark);
    awaitProgress(mark);
    burstEndNanos = System.nanoTime() + BURST_NANOS;
  }

  /** Waits until every queue has confirmed and delivered a message published after the mark. */
  void awaitProgress(long mark) {
    for (int queue = 0; queue < QUEUES; queue++) {
      int index = queue;
      Await.until(
          name(queue) + " to confirm and deliver",
          ProcessCluster.PATIENCE,
          () -> newestConfirmed.get(index) > mark && newestDelivered.get(index) > mark);
    }
  }

  /**
   * Checks that all messages confirmed so far arrive, and that every repeat was marked.
   *
   * @return how many acknowledged messages have come back since the last check
   */
  long check() {
    Set<Long> missing = new HashSet<>(confirmed);
    try {
      Await.until(
          "the confirmed messages",
          ProcessCluster.PATIENCE,
          () -> {
            missing.removeIf(delivered::contains);
            return missing.isEmpty();
          });
    } catch (IllegalStateException timeout) {
      assertEquals(Set.of(), missing, "confirmed, but lost");
    }
    assertEquals(Set.of(), unmarked, "repeated without the redelivered flag");
    return returned.getAndSet(0);
  }

  int confirmedCount() {
    return confirmed.size();
  }

  private static String name(int queue) {
    return type(queue) + "-" + queue / 2;
  }

  private static String type(int queue) {
    return queue % 2 == 0 ? "classic" : "quorum";
  }

  private void reconnect(int port) {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(port);
    factory.setAutomaticRecoveryEnabled(false);
    factory.setChannelRpcTimeout(AmqpNode.TIMEOUT_MS);
    while (!closed) {
      try {
        Connection connection = factory.newConnection();
        try {
          run(connection);
        } finally {
          connection.abort(100);
        }
      } catch (IOException | TimeoutException | ShutdownSignalException lost) {
        LockSupport.parkNanos(RECONNECT_NANOS);
      }
    }
  }

  private void run(Connection connection) throws IOException {
    Channel publisher = connection.createChannel();
    NavigableMap<Long, long[]> unconfirmed = new ConcurrentSkipListMap<>();
    publisher.confirmSelect();
    publisher.addConfirmListener(
        (tag, multiple) -> {
          Map<Long, long[]> done = unconfirmed.subMap(multiple ? 0 : tag, true, tag, true);
          done.values().forEach(this::onConfirm);
          done.clear();
        },
        (tag, multiple) -> unconfirmed.subMap(multiple ? 0 : tag, true, tag, true).clear());
    Channel consumer = connection.createChannel();
    Queue<Delivery> inbox = new ConcurrentLinkedQueue<>();
    consumer.basicQos(50);
    for (int queue = 0; queue < QUEUES; queue++) {
      int index = queue;
      consumer.queueDeclare(name(queue), true, false, false, arguments(queue));
      consumer.basicConsume(
          name(queue),
          (tag, message) -> {
            onDelivery(index, message);
            inbox.add(message);
          },
          tag -> {});
    }
    while (!closed) {
      for (int queue = 0; queue < QUEUES && unconfirmed.size() < MAX_UNCONFIRMED; queue++) {
        long id = lastId.incrementAndGet();
        unconfirmed.put(publisher.getNextPublishSeqNo(), new long[] {queue, id});
        byte[] body = ByteBuffer.allocate(200).putLong(id).array();
        publisher.basicPublish("", name(queue), MessageProperties.PERSISTENT_BASIC, body);
      }
      acknowledge(consumer, inbox);
      LockSupport.parkNanos(
          System.nanoTime() - burstEndNanos < 0 ? FAST_ROUND_NANOS : SLOW_ROUND_NANOS);
    }
  }

  private static Map<String, Object> arguments(int queue) {
    return Map.of("x-queue-type", type(queue));
  }

  private void acknowledge(Channel consumer, Queue<Delivery> inbox) throws IOException {
    List<Long> ids = new ArrayList<>();
    for (Delivery message = inbox.poll(); message != null; message = inbox.poll()) {
      consumer.basicAck(message.getEnvelope().getDeliveryTag(), false);
      ids.add(id(message));
    }
    consumer.basicQos(50);
    acknowledged.addAll(ids);
  }

  private void onConfirm(long[] queueAndId) {
    confirmed.add(queueAndId[1]);
    newestConfirmed.accumulateAndGet((int) queueAndId[0], queueAndId[1], Math::max);
  }

  private void onDelivery(int queue, Delivery message) {
    long id = id(message);
    if (!message.getEnvelope().isRedeliver() && !deliveredAsNew.add(id)) {
      unmarked.add(id);
    }
    if (acknowledged.contains(id)) {
      returned.incrementAndGet();
    }
    delivered.add(id);
    newestDelivered.accumulateAndGet(queue, id, Math::max);
  }

  private static long id(Delivery message) {
    return ByteBuffer.wrap(message.getBody()).getLong();
  }

  @Override
  public void close() {
    closed = true;
    for (Thread client : clients) {
      Await.until("a client to stop", ProcessCluster.PATIENCE, () -> !client.isAlive());
    }
  }
}
