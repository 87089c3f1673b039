package io.castellan.compat.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** The threads of a {@link ChartLoad}. They run in the {@link ClientPod}. */
final class LoadWriters {
  static final String NAME = "load";
  static final int PARTITIONS = 6;

  /** Numbers one protocol's writes, and times their acknowledgements. */
  static final class Writes {
    private final TreeMap<Integer, Long> pendingSinceNanos = new TreeMap<>();
    private int sent;
    private long pauseNanos;

    synchronized int next() {
      pendingSinceNanos.put(sent, System.nanoTime());
      return sent++;
    }

    synchronized void acknowledge(int number) {
      notePause();
      pendingSinceNanos.remove(number);
    }

    synchronized int sent() {
      return sent;
    }

    synchronized int acknowledged() {
      return pendingSinceNanos.isEmpty() ? sent : pendingSinceNanos.firstKey();
    }

    synchronized long takePauseMs() {
      notePause();
      long pauseMs = TimeUnit.NANOSECONDS.toMillis(pauseNanos);
      pauseNanos = 0;
      return pauseMs;
    }

    private void notePause() {
      if (!pendingSinceNanos.isEmpty()) {
        pauseNanos =
            Math.max(pauseNanos, System.nanoTime() - pendingSinceNanos.firstEntry().getValue());
      }
    }
  }

  private interface Loop {
    void run() throws Exception;
  }

  private final Writes records = new Writes();
  private final Writes messages = new Writes();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean stopped;
  private volatile @Nullable Throwable failure;

  void start(Map<String, Object> settings) throws Exception {
    try (Admin admin = Admin.create(settings)) {
      admin
          .createTopics(List.of(new NewTopic(NAME, Optional.of(PARTITIONS), Optional.empty())))
          .all()
          .get();
    }
    startThread(() -> produce(settings));
    if (settings.containsKey(ClientPodMain.AMQP_HOST)) {
      ConnectionFactory factory = ClientPodMain.amqp(settings);
      startThread(() -> publish(factory));
    }
  }

  void stop() throws InterruptedException {
    stopped = true;
    for (Thread thread : threads) {
      thread.join();
    }
  }

  /** Returns a figure for Kafka and for AMQP, unless a writer has failed. */
  List<Long> report(ToLongFunction<Writes> figure) {
    if (failure != null) {
      throw new IllegalStateException(failure);
    }
    return List.of(figure.applyAsLong(records), figure.applyAsLong(messages));
  }

  private void startThread(Loop loop) {
    Thread thread =
        new Thread(() -> {
          try {
            loop.run();
          } catch (Exception | LinkageError e) {
            failure = e;
          }
        });
    threads.add(thread);
    thread.start();
  }

  private void produce(Map<String, Object> settings) throws InterruptedException {
    Map<String, Object> patient = new HashMap<>(settings);
    patient.put("delivery.timeout.ms", Integer.MAX_VALUE);
    patient.put("max.block.ms", Integer.MAX_VALUE);
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(patient)) {
      while (!stopped) {
        int number = records.next();
        var _ =
            producer.send(
                new ProducerRecord<>(NAME, number % PARTITIONS, null, Integer.toString(number)),
                (metadata, error) -> {
                  if (error == null) {
                    records.acknowledge(number);
                  } else {
                    failure = error;
                  }
                });
        TimeUnit.MILLISECONDS.sleep(200);
      }
    }
  }

  private void publish(ConnectionFactory factory) throws InterruptedException {
    while (!stopped) {
      Connection connection = null;
      try {
        connection = factory.newConnection();
        Channel channel = connection.createChannel();
        if (messages.sent() == 0) {
          channel.queueDeclare(NAME, true, false, false, Map.of("x-queue-type", "quorum"));
        }
        channel.confirmSelect();
        while (!stopped) {
          int number =
              messages.acknowledged() < messages.sent() ? messages.acknowledged() : messages.next();
          channel.basicPublish(
              "",
              NAME,
              MessageProperties.PERSISTENT_BASIC,
              Integer.toString(number).getBytes(UTF_8));
          if (channel.waitForConfirms(ClientPodMain.REQUEST_TIMEOUT_MS)) {
            messages.acknowledge(number);
          }
          TimeUnit.MILLISECONDS.sleep(400);
        }
      } catch (IOException | TimeoutException | ShutdownSignalException e) {
        System.err.println(
            Instant.now() + " The publisher reconnects after " + e + ", " + e.getCause());
        TimeUnit.MILLISECONDS.sleep(500);
      } finally {
        if (connection != null) {
          connection.abort(500);
        }
      }
    }
  }
}
