package io.castellan.server.amqp;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.frontend.FrontEnd;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.lane.Clock;
import io.castellan.server.logs.ElectableLog;
import io.castellan.server.logs.ElectableLog.Tail;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.LogCluster.BrokerStatus;
import io.castellan.server.logs.LogCluster.Placement;
import io.castellan.server.logs.LogCluster.Registration;
import io.castellan.server.logs.RecordLog;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.Await;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * AMQP servers on logs in memory, linked by loopback sockets. Every running replica is in sync, and
 * leaders change at once. Streams need a Kafka broker, and do not work here. Thread-safe.
 */
public final class MemoryCluster implements AutoCloseable {
  private static final Executor READER =
      Executors.newCachedThreadPool(new DefaultThreadFactory("test-reader", true));

  private final Path root;
  private final Consumer<Channel> onLink;
  private final NettyTransport transport = NettyTransport.open("test-peers", 1);
  private final Map<String, Integer> partitionCounts = new ConcurrentHashMap<>();
  private final Map<String, MemoryLog> logs = new ConcurrentHashMap<>();
  private final Map<Integer, MemoryBroker> brokers = new ConcurrentHashMap<>();
  private final Map<Integer, AmqpServer> servers = new ConcurrentHashMap<>();
  private final AtomicReference<Throwable> laneFailure = new AtomicReference<>();
  private final AtomicLong skippedMs = new AtomicLong();
  private final Set<Integer> emptied = Collections.synchronizedSet(new HashSet<>());
  private volatile FrontEnd.Factory frontEnds =
      (plugin, broker) -> {
        throw new AssertionError(plugin + " has no front end");
      };
  private volatile Map<Integer, Set<String>> kafkaTopics = Map.of();
  private final Map<Integer, CompletableFuture<Void>> pauses = new ConcurrentHashMap<>();
  private final ChannelGroup links = new DefaultChannelGroup(transport.eventLoops().next());
  private volatile boolean linksHeld;
  private final Set<Integer> asleep = ConcurrentHashMap.newKeySet();

  public MemoryCluster(Path root) {
    this(root, link -> {});
  }

  /** Lets a test add handlers to both ends of each link between two nodes. */
  public MemoryCluster(Path root, Consumer<Channel> onLink) {
    this.root = root;
    this.onLink = onLink.andThen(links::add).andThen(link -> link.config().setAutoRead(!linksHeld));
  }

  /** Sets what serves the plug-ins that {@code RABBITMQ_ENABLED_PLUGINS} names. */
  public MemoryCluster withFrontEnds(FrontEnd.Factory factory) {
    frontEnds = factory;
    return this;
  }

  /** Returns a node's view of the logs, which makes it a live broker. */
  public LogCluster broker(int node) {
    MemoryBroker broker = brokers.computeIfAbsent(node, MemoryBroker::new);
    elect();
    return broker;
  }

  /** Starts a node's server, with further keys of rabbitmq.conf. */
  public AmqpServer start(int node, Map<String, String> keys) throws Exception {
    Map<String, String> conf = new HashMap<>(keys);
    conf.putIfAbsent("listeners.tcp.default", "127.0.0.1:0");
    conf.putIfAbsent("handshake_timeout", "60000");
    conf.put("RABBITMQ_NODENAME", "node" + node + "@localhost");
    AmqpConfig config = AmqpConfig.of(conf, root.resolve("amqp" + node));
    servers.put(
        node,
        AmqpServer.start(
            config,
            broker(node),
            clock(node),
            (lane, failure) -> laneFailure.set(failure),
            membership -> {},
            frontEnds));
    return server(node);
  }

  private Clock clock(int node) {
    return new Clock() {
      @Override
      public long nanoTime() {
        CompletableFuture<Void> pause = pauses.get(node);
        if (pause != null && Thread.currentThread().getName().contains("amqp-control")) {
          asleep.add(node);
          pause.join();
        }
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(skippedMs.get());
      }

      @Override
      public long wallClockMs() {
        return System.currentTimeMillis() + skippedMs.get();
      }
    };
  }

  /**
   * Stops a node's control lane, so that it sends no beats and learns of no change. Its event loops
   * go on, as if they were the first threads to run after a pause of the process.
   */
  public void pause(int node) {
    pauses.put(node, new CompletableFuture<>());
    Await.strictly("the control lane stops", () -> asleep.contains(node));
  }

  public void resume(int node) {
    Optional.ofNullable(pauses.remove(node)).ifPresent(pause -> pause.complete(null));
    asleep.remove(node);
  }

  /** Stops reading the links between the nodes, or goes on. */
  public void holdLinks(boolean held) {
    linksHeld = held;
    transport
        .eventLoops()
        .submit(() -> links.forEach(link -> link.config().setAutoRead(!held)))
        .syncUninterruptibly();
  }

  /** Stops a node. The logs keep their records. */
  public void stop(int node) {
    resume(node);
    Optional.ofNullable(servers.remove(node)).ifPresent(AmqpServer::close);
    Optional.ofNullable(brokers.remove(node))
        .map(broker -> broker.listener)
        .ifPresent(Channel::close);
    elect();
  }

  public AmqpServer server(int node) {
    return requireNonNull(servers.get(node));
  }

  /** Returns a partition, whose topic need not exist yet. */
  public MemoryLog log(String topic, int partition) {
    return logs.computeIfAbsent(topic + "-" + partition, name -> new MemoryLog());
  }

  /** Says which brokers have replicas of which topics of Kafka's clients. */
  public void setKafkaTopics(Map<Integer, Set<String>> byBroker) {
    kafkaTopics = byBroker;
  }

  /** Moves the servers' clock forward. */
  public void skip(long ms) {
    skippedMs.addAndGet(ms);
  }

  /** Returns a factory for guest, without automatic recovery. */
  public ConnectionFactory factory(int node) {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(server(node).addresses().get(0).getPort());
    factory.setAutomaticRecoveryEnabled(false);
    factory.setHandshakeTimeout(120_000);
    factory.setChannelRpcTimeout(60_000);
    return factory;
  }

  public Connection connect(int node) throws Exception {
    return factory(node).newConnection();
  }

  /** Replaces the leaders that have stopped, and tells every broker of all changes. */
  private synchronized void elect() {
    logs.values().forEach(log -> place(log, log.placement().replicas(), false));
    brokers.values().forEach(broker -> broker.listeners.forEach(Runnable::run));
  }

  private synchronized void place(MemoryLog log, List<Integer> replicas, boolean preferred) {
    List<Integer> isr = replicas.stream().filter(brokers::containsKey).toList();
    int leader = log.placement().leader();
    if (!isr.contains(leader) || (preferred && isr.contains(replicas.get(0)))) {
      leader = isr.isEmpty() ? -1 : isr.get(0);
    }
    log.place(leader, replicas, isr);
  }

  private List<MemoryLog> logs(String topic) {
    return IntStream.range(0, partitionCounts.getOrDefault(topic, 0))
        .mapToObj(partition -> log(topic, partition))
        .toList();
  }

  @Override
  public void close() {
    List.copyOf(pauses.keySet()).forEach(this::resume);
    List.copyOf(brokers.keySet()).forEach(this::stop);
    transport.close();
    if (laneFailure.get() != null) {
      throw new AssertionError("a lane failed", laneFailure.get());
    }
  }

  private static ChannelInitializer<Channel> handler(Consumer<Channel> initializer) {
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(Channel channel) {
        initializer.accept(channel);
      }
    };
  }

  private static UnsupportedOperationException needsKafka() {
    return new UnsupportedOperationException("this needs a Kafka broker");
  }

  private final class MemoryBroker implements LogCluster {
    private final int id;
    private final Path directory;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile @Nullable Channel listener;

    MemoryBroker(int id) {
      this.id = id;
      try {
        directory = Files.createDirectories(root.resolve("logs" + id));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public int brokerId() {
      return id;
    }

    @Override
    public Set<Integer> liveBrokers() {
      return Set.copyOf(brokers.keySet());
    }

    @Override
    public Registration registration(int brokerId) {
      return new Registration(
          brokers.containsKey(brokerId) ? BrokerStatus.LIVE : BrokerStatus.DOWN, "", false);
    }

    @Override
    public boolean isEmptied() {
      return emptied.contains(brokerId());
    }

    @Override
    public CompletableFuture<Void> setEmptied(boolean isSet) {
      if (isSet) {
        emptied.add(brokerId());
      } else {
        emptied.remove(brokerId());
      }
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public boolean isBalancing() {
      return false;
    }

    @Override
    public boolean hasKafkaPort() {
      return true;
    }

    @Override
    public int requestTimeoutMs() {
      return 30_000;
    }

    @Override
    public Map<Integer, Set<String>> topicsByBroker(Set<String> except) {
      return kafkaTopics;
    }

    @Override
    public int minInSync(String topic) {
      return 1;
    }

    @Override
    public ElectableLog electable(String topic, int partition) {
      return new ElectableLog() {
        @Override
        public int epochAt(long offset) {
          return -1;
        }

        @Override
        public void markIfInSync() {}

        @Override
        public CompletableFuture<Tail> tail() {
          return failedFuture(needsKafka());
        }

        @Override
        public void acceptLoss() {}

        @Override
        public void claim(int leaderEpoch) {
          throw needsKafka();
        }
      };
    }

    @Override
    public List<Path> directories() {
      return List.of(directory);
    }

    @Override
    public List<Placement> partitions(String topic) {
      return logs(topic).stream().map(MemoryLog::placement).toList();
    }

    @Override
    public String topicId(String topic) {
      return partitionCounts.containsKey(topic) ? topic : "";
    }

    @Override
    public int maxRequestBytes() {
      return MAX_BATCH_BYTES;
    }

    @Override
    public boolean deletesTopics() {
      return false;
    }

    @Override
    public void onChange(Runnable added) {
      listeners.add(added);
    }

    @Override
    public RecordLog log(String topic, int partition) {
      return MemoryCluster.this.log(topic, partition).replica(id, READER);
    }

    @Override
    public CompletableFuture<Boolean> createTopic(
        String topic, List<List<Integer>> replicas, Map<String, String> config) {
      synchronized (MemoryCluster.this) {
        if (partitionCounts.containsKey(topic)) {
          return completedFuture(false);
        }
        for (int i = 0; i < replicas.size(); i++) {
          place(MemoryCluster.this.log(topic, i), replicas.get(i), true);
        }
        partitionCounts.put(topic, replicas.size());
      }
      elect();
      return completedFuture(true);
    }

    @Override
    public CompletableFuture<Boolean> createTopic(
        String topic, int partitions, int replicationFactor, Map<String, String> config) {
      return failedFuture(needsKafka());
    }

    @Override
    public CompletableFuture<Void> deleteTopic(String topic, String topicId) {
      return failedFuture(needsKafka());
    }

    @Override
    public CompletableFuture<Void> configure(String topic, Map<String, String> config) {
      return completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> reassign(String topic, Map<Integer, List<Integer>> replicas) {
      replicas.forEach((partition, ids) -> place(logs(topic).get(partition), ids, false));
      elect();
      return completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> electPreferred(String topic, List<Integer> partitions) {
      partitions.stream()
          .map(logs(topic)::get)
          .forEach(log -> place(log, log.placement().replicas(), true));
      elect();
      return completedFuture(null);
    }

    @Override
    public boolean hasAuthorizer() {
      return false;
    }

    @Override
    public boolean isAuthorized(String user, InetAddress client, Access access, String topic) {
      return true;
    }

    @Override
    public KafkaSender client(int brokerId) {
      throw needsKafka();
    }

    @Override
    public KafkaSender client(int brokerId, String clientId) {
      throw needsKafka();
    }

    @Override
    public KafkaSender boundedClient(int brokerId, int maxResponseBytes) {
      throw needsKafka();
    }

    @Override
    public CompletableFuture<Channel> connectPeer(int brokerId, Consumer<Channel> initializer) {
      MemoryBroker peer = brokers.get(brokerId);
      Channel target = peer == null ? null : peer.listener;
      if (target == null) {
        return failedFuture(new IOException("broker " + brokerId + " has no AMQP server"));
      }
      CompletableFuture<Channel> connected = new CompletableFuture<>();
      // From the only loop, so that the listener runs before the first read.
      transport
          .eventLoops()
          .execute(() -> {
            ChannelFuture connect =
                new Bootstrap()
                    .group(transport.eventLoops())
                    .channel(transport.clientChannel())
                    .handler(handler(onLink))
                    .connect(target.localAddress());
            connect.addListener(done -> {
              if (done.isSuccess()) {
                initializer.accept(connect.channel());
                connected.complete(connect.channel());
              } else {
                connected.completeExceptionally(done.cause());
              }
            });
          });
      return connected;
    }

    @Override
    public void acceptPeers(Consumer<Channel> initializer) {
      listener =
          new ServerBootstrap()
              .group(transport.eventLoops())
              .channel(transport.serverChannel())
              .childHandler(handler(onLink.andThen(initializer)))
              .bind(InetAddress.getLoopbackAddress(), 0)
              .syncUninterruptibly()
              .channel();
    }
  }
}
