package io.castellan.compat.bench;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * One publisher of persistent 1 KiB messages, and for each queue a consumer that acknowledges every
 * message. The connections stay open between rounds, so a round measures messages only.
 */
final class QueueLoad implements AutoCloseable {
  private static final int CONSUMER_CONNECTIONS = 10;
  private static final int PREFETCH = 100;
  private static final int SOCKET_BYTES = 4 << 20;
  private static final long TIMEOUT_SECONDS = 120;

  /**
   * What is sent in a round.
   *
   * @param fanout whether each message goes to every queue, or to the next one in turn
   * @param window the most unconfirmed messages
   */
  record Shape(String name, String type, int queues, boolean fanout, int window, int messages) {
    int deliveries() {
      return fanout ? messages * queues : messages;
    }

    String queue(int index) {
      return type + "-" + queues + "-" + window + "-" + index;
    }
  }

  private final Shape shape;
  private final List<Connection> connections = new ArrayList<>();
  private final Channel publisher;
  private final NavigableSet<Long> unconfirmed = new ConcurrentSkipListSet<>();
  private final Semaphore window;
  private final Semaphore delivered = new Semaphore(0);

  QueueLoad(ConnectionFactory factory, Shape shape) throws IOException {
    this.shape = shape;
    window = new Semaphore(shape.window);
    factory.setSocketConfigurator(socket -> {
      socket.setTcpNoDelay(true);
      socket.setSendBufferSize(SOCKET_BYTES);
      socket.setReceiveBufferSize(SOCKET_BYTES);
    });
    publisher = connect(factory).createChannel();
    publisher.confirmSelect();
    // A refused message is never released, so its round times out.
    publisher.addConfirmListener(this::onConfirm, (tag, multiple) -> {});
    for (int i = 0; i < shape.queues; i++) {
      Connection connection =
          i < CONSUMER_CONNECTIONS
              ? connect(factory)
              : connections.get(1 + i % CONSUMER_CONNECTIONS);
      consume(connection.createChannel(), shape.queue(i));
    }
  }

  private Connection connect(ConnectionFactory factory) throws IOException {
    try {
      connections.add(factory.newConnection());
    } catch (TimeoutException e) {
      throw new IOException(e);
    }
    return connections.get(connections.size() - 1);
  }

  private void consume(Channel channel, String queue) throws IOException {
    channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", shape.type));
    if (shape.fanout) {
      channel.queueBind(queue, "amq.fanout", "");
    }
    channel.basicQos(PREFETCH);
    channel.basicConsume(
        queue,
        (tag, delivery) -> {
          channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
          delivered.release();
        },
        tag -> {});
  }

  private void onConfirm(long tag, boolean multiple) {
    NavigableSet<Long> confirmed = unconfirmed.subSet(multiple ? 0 : tag, true, tag, true);
    while (confirmed.pollFirst() != null) {
      window.release();
    }
  }

  /** Sends one round, waits for its confirms and deliveries, and returns those per second. */
  double run() {
    byte[] body = new byte[BenchmarkLoadGenerator.RECORD_SIZE];
    long startNanos = System.nanoTime();
    try {
      for (int i = 0; i < shape.messages; i++) {
        acquire(window, 1);
        unconfirmed.add(publisher.getNextPublishSeqNo());
        publisher.basicPublish(
            shape.fanout ? "amq.fanout" : "",
            shape.queue(i % shape.queues),
            MessageProperties.PERSISTENT_BASIC,
            body);
      }
      acquire(window, shape.window);
      window.release(shape.window);
      acquire(delivered, shape.deliveries());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted in " + shape.name, e);
    }
    return shape.deliveries() * 1e9 / (System.nanoTime() - startNanos);
  }

  private void acquire(Semaphore permits, int count) throws InterruptedException {
    if (!permits.tryAcquire(count, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException("A confirm or a delivery is missing in " + shape.name);
    }
  }

  @Override
  public void close() {
    connections.forEach(Connection::abort);
  }
}
