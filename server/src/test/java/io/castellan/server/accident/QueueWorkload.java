package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.logs.LogCluster;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Through every running node, publishes with confirms to a quorum queue, a durable classic queue
 * and a stream, and declares an exchange. Each node has its own queues, so that they are on
 * different shards. Like most applications, it declares what it uses. {@link PubSubClients} add
 * MQTT and STOMP.
 */
final class QueueWorkload implements Workload {
  private static final List<String> TYPES = List.of("quorum", "classic", "stream");

  private final List<Machine> nodes;
  private final Map<Machine, Integer> ports = new HashMap<>();
  private final Map<Machine, PubSubClients> pubSub = new HashMap<>();

  private interface ChannelTask {
    void run(Channel channel) throws Exception;
  }

  QueueWorkload(Site site, List<Machine> nodes) {
    this.nodes = nodes;
    nodes.forEach(node -> ports.put(node, site.network.route(null, node, "amqp")));
    nodes.forEach(node -> pubSub.put(node, new PubSubClients(site, node)));
  }

  @Override
  public void write(Ledger ledger, int round) throws Exception {
    List<Callable<Object>> writes = new ArrayList<>();
    for (Machine node : nodes.stream().filter(Machine::isAlive).toList()) {
      writes.add(client(node, channel -> declareExchange(channel, ledger)));
      PubSubClients clients = requireNonNull(pubSub.get(node));
      writes.add(task(() -> clients.writeMqtt(ledger)));
      writes.add(task(() -> clients.writeStomp(ledger)));
      for (String type : TYPES) {
        String queue = type.equals("stream") ? type : type + node.id;
        writes.add(client(node, channel -> publish(channel, type, queue, ledger)));
      }
    }
    // At once, so that a write that blocks does not keep the others from being tried.
    ExecutorService clients = Executors.newCachedThreadPool();
    try {
      for (Future<?> write : clients.invokeAll(writes)) {
        write.get();
      }
    } finally {
      clients.shutdownNow();
    }
  }

  private Callable<Object> client(Machine node, ChannelTask task) {
    return task(() -> on(node, task));
  }

  private static Callable<Object> task(Await.Check write) {
    return () -> {
      write.run();
      return write;
    };
  }

  private static void declareExchange(Channel channel, Ledger ledger) throws IOException {
    String value = ledger.next();
    channel.exchangeDeclare(value, "fanout", true);
    ledger.acknowledge(value, "definitions");
  }

  private static void publish(Channel channel, String type, String queue, Ledger ledger)
      throws Exception {
    String value = ledger.next();
    Map<String, Object> arguments = new HashMap<>(Map.of("x-queue-type", type));
    if (type.equals("quorum")) {
      arguments.put("x-delivery-limit", -1); // Every read requeues the messages.
    }
    channel.queueDeclare(queue, true, false, false, arguments);
    try {
      confirm(channel, queue, value);
    } catch (TimeoutException e) {
      throw new IOException("No confirm from " + queue, e);
    }
    ledger.acknowledge(value, queue);
  }

  private static void confirm(Channel channel, String queue, String body) throws Exception {
    channel.confirmSelect();
    channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, body.getBytes(UTF_8));
    assertTrue(channel.waitForConfirms(TIMEOUT_MS), "A nack from " + queue);
  }

  /** Returns what every running node serves. */
  @Override
  public Map<String, String> read() throws Exception {
    Map<String, String> served = new HashMap<>();
    List<Machine> running = nodes.stream().filter(Machine::isAlive).toList();
    served.putAll(readThrough(running.get(0)));
    for (Machine node : running.subList(1, running.size())) {
      served.entrySet().retainAll(readThrough(node).entrySet());
    }
    return served;
  }

  private Map<String, String> readThrough(Machine node) throws Exception {
    Map<String, String> served = new HashMap<>();
    JsonNode definitions = definitions(node);
    definitions
        .path("exchanges")
        .forEach(exchange -> served.put(exchange.path("name").asText(), "definitions"));
    for (JsonNode queue : definitions.path("queues")) {
      String name = queue.path("name").asText();
      if (!name.contains("-subscription-")) {
        on(node, channel -> browse(channel, name, served));
      }
    }
    PubSubClients through = requireNonNull(pubSub.get(node));
    through.readRetained(served);
    for (PubSubClients writers : pubSub.values()) {
      writers.readQueued(through, served);
    }
    return served;
  }

  /** Reads up to a marker, and leaves the other messages in the queue. */
  private static void browse(Channel channel, String queue, Map<String, String> served)
      throws Exception {
    String marker = UUID.randomUUID().toString();
    confirm(channel, queue, marker);
    BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
    channel.basicQos(10_000);
    Map<String, Object> from =
        queue.equals("stream") ? Map.of("x-stream-offset", "first") : Map.of();
    channel.basicConsume(
        queue, false, from, (tag, delivery) -> deliveries.add(delivery), tag -> {});
    while (true) {
      Delivery delivery =
          requireNonNull(
              deliveries.poll(TIMEOUT_MS, TimeUnit.MILLISECONDS), "No delivery from " + queue);
      String body = new String(delivery.getBody(), UTF_8);
      if (body.equals(marker)) {
        channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
        return;
      }
      served.merge(body, queue, (first, duplicate) -> first + " and " + duplicate);
    }
  }

  private static JsonNode definitions(Machine node) throws IOException {
    URLConnection request =
        URI.create("http://" + Layouts.HOST + node.port("http") + "/api/definitions")
            .toURL()
            .openConnection(Proxy.NO_PROXY);
    request.setRequestProperty(
        "Authorization",
        "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)));
    request.setReadTimeout(TIMEOUT_MS);
    try (InputStream body = request.getInputStream()) {
      return new ObjectMapper().readTree(body);
    }
  }

  @Override
  public void checkInSync() {
    for (Machine node : nodes) {
      LogCluster cluster = node.broker().logCluster();
      assertEquals(nodes.size(), cluster.liveBrokers().size(), "nodes that " + node + " sees");
      for (String topic :
          Stream.concat(LogCluster.PRIVATE_TOPICS.stream(), Stream.of("stream")).toList()) {
        for (LogCluster.Placement placement : cluster.partitions(topic)) {
          assertTrue(
              placement.isr().size() >= Math.min(3, nodes.size())
                  && placement.isr().containsAll(placement.replicas()),
              topic + " " + placement);
        }
      }
    }
  }

  @Override
  public boolean isFsynced(String place) {
    return place.startsWith("quorum")
        || place.equals("definitions")
        || place.equals(PubSubClients.RETAINED);
  }

  @Override
  public boolean needsOnlyMajority() {
    return nodes.size() > 2;
  }

  private void on(Machine node, ChannelTask task) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(requireNonNull(ports.get(node)));
    factory.setAutomaticRecoveryEnabled(false);
    factory.setHandshakeTimeout(2 * TIMEOUT_MS);
    factory.setChannelRpcTimeout(TIMEOUT_MS);
    Connection connection = factory.newConnection();
    try {
      task.run(connection.createChannel());
    } finally {
      connection.abort(TIMEOUT_MS / 3);
    }
  }
}
