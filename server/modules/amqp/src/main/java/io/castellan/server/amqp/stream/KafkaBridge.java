package io.castellan.server.amqp.stream;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.broker.TopicBridge;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.catalog.InternalTopic;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Policy;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.relay.QueueClient;
import io.castellan.server.logs.LogCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node's streams and feeds. The feeds and the keeper run on one of the workers. */
public final class KafkaBridge implements TopicBridge {
  private static final Logger log = LoggerFactory.getLogger(KafkaBridge.class);

  private static final long TICK_MS = 500;

  /** How soon the keeper looks again while a declaration may be waiting for a topic to go. */
  private static final long DELETION_POLL_MS = 20;

  private static final long CLOSE_MS = 2000;

  private final AmqpBroker broker;
  private final TopicAccess rights;
  private final TopicLinks links;
  private final StreamCounts counts;
  private final ReadAheadBudget readAhead;
  private final List<StreamClient> clients = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Background> background = new CompletableFuture<>();
  private final AtomicBoolean metadataChanged;

  public KafkaBridge(AmqpBroker broker) {
    this.broker = broker;
    this.rights = new TopicAccess(broker);
    this.links = new TopicLinks(broker, rights);
    this.counts = new StreamCounts(broker);
    this.readAhead = new ReadAheadBudget(broker.budget().budget().limit() / 8);
    // The cluster outlives an application that is stopped, so its listener must not hold this.
    AtomicBoolean changed = new AtomicBoolean();
    broker.cluster().onChange(() -> changed.set(true));
    this.metadataChanged = changed;
    broker.catalog().listen(rights::onChange);
    broker.catalog().listen(this::onChange);
  }

  @Override
  public void start() {
    broker.call(worker -> completedFuture(background.complete(new Background(worker))));
    background.thenAccept(running -> running.soon(0));
  }

  private void onChange(@Nullable Definition old, @Nullable Definition now) {
    Background running = background.getNow(null);
    if (running == null) {
      return;
    } else if (old instanceof Policy || now instanceof Policy) {
      running.worker.loop().execute(running.keeper::onPolicyChanged);
      running.soon(0);
    } else if ((old == null && now instanceof TopicLink)
        || (old instanceof Queue queue && broker.definitions().topicLink(queue.id()) != null)) {
      running.soon(old == null ? 0 : TICK_MS);
    }
  }

  @Override
  public QueueClient streams(BrokerWorker worker) {
    StreamClient client = new StreamClient(worker, rights, counts, readAhead);
    clients.add(client);
    return client;
  }

  @Override
  public void checkDeclaration(VhostAccess access, Queue wanted) {
    links.checkDeclaration(access, wanted);
  }

  @Override
  public CompletableFuture<Void> link(
      BrokerWorker worker, VhostAccess access, Queue queue, List<Long> offsets) {
    return links.link(worker, access, queue, offsets);
  }

  @Override
  public CompletableFuture<List<Long>> position(BrokerWorker worker, Queue queue) {
    return FeedPosition.find(worker, queue);
  }

  @Override
  public void check(VhostAccess access, VhostAccess.Right right, Queue queue) {
    if (queue.type() == QueueType.STREAM) {
      rights.checkUse(access, right, queue);
    }
  }

  @Override
  public boolean acceptsForwarded(Queue queue) {
    TopicLink link =
        queue.type() == QueueType.STREAM ? broker.definitions().topicLink(queue.id()) : null;
    return link == null || rights.declarerMay(LogCluster.Access.WRITE, queue, link);
  }

  @Override
  public List<Queue> forExport(List<Queue> queues) {
    List<Queue> creators = new ArrayList<>();
    List<Queue> plain = new ArrayList<>();
    List<Queue> readers = new ArrayList<>();
    for (Queue queue : queues) {
      TopicLink link = broker.definitions().topicLink(queue.id());
      if (link == null || StreamTopicNames.explicit(queue) == null) {
        plain.add(queue);
      } else if (rights.isShutOut(queue, link)) {
        plain.add(queue.withoutArgument(TOPIC_ARGUMENT));
      } else {
        (link.created() ? creators : readers).add(queue);
      }
    }
    return Stream.of(creators, plain, readers).flatMap(List::stream).toList();
  }

  @Override
  public void close() {
    List<CompletableFuture<?>> closing = new ArrayList<>();
    for (StreamClient client : clients) {
      closing.add(CompletableFuture.runAsync(client::close, client.worker.loop()));
    }
    Background running = background.getNow(null);
    if (running != null) {
      closing.add(
          completedFuture(running).thenComposeAsync(Background::stop, running.worker.loop()));
    }
    CompletableFuture.allOf(closing.toArray(CompletableFuture<?>[]::new))
        .exceptionally(failure -> null)
        .completeOnTimeout(null, CLOSE_MS, TimeUnit.MILLISECONDS)
        .join();
  }

  /** The periodic work. It is owned by its worker's loop. */
  private final class Background {
    private final BrokerWorker worker;
    private final TopicKeeper keeper;
    private final Map<Long, TopicFeed> feeds = new HashMap<>();
    private final Set<Long> refused = new HashSet<>();
    private @Nullable ScheduledFuture<?> timer;
    private long hurryUntilMs = Long.MIN_VALUE;
    private boolean stopped;

    Background(BrokerWorker worker) {
      this.worker = worker;
      this.keeper = new TopicKeeper(worker, rights);
    }

    /** Brings the next run forward, and then runs often for a time. Thread-safe. */
    void soon(long hurryMs) {
      worker
          .loop()
          .execute(() -> {
            hurryUntilMs = Math.max(hurryUntilMs, broker.clock().monotonicMs() + hurryMs);
            if (timer == null || timer.getDelay(TimeUnit.MILLISECONDS) > DELETION_POLL_MS) {
              schedule(DELETION_POLL_MS);
            }
          });
    }

    private void schedule(long delayMs) {
      if (timer != null) {
        timer.cancel(false);
      }
      timer = worker.loop().schedule(this::run, delayMs, TimeUnit.MILLISECONDS);
    }

    private void run() {
      if (stopped) {
        return;
      }
      timer = null;
      schedule(broker.clock().monotonicMs() < hurryUntilMs ? DELETION_POLL_MS : TICK_MS);
      if (metadataChanged.getAndSet(false)) {
        clients.forEach(client -> client.worker.loop().execute(client::onMetadataChanged));
        feeds.values().forEach(TopicFeed::onMetadataChanged);
      }
      clients.forEach(client -> client.worker.loop().execute(client::tick));
      counts.removeDeleted();
      keeper.run();
      runFeeds();
    }

    private void runFeeds() {
      Set<Long> wanted = new HashSet<>();
      refused.removeIf(broker.definitions()::isDeleted);
      for (TopicLink link : broker.definitions().all(TopicLink.class).toList()) {
        Queue queue = broker.definitions().queue(link.queueId());
        if (queue != null && isFedHere(queue) && mayRead(queue, link)) {
          wanted.add(queue.id());
          // A feed that started without the topic's id would take its offsets for stale.
          if (!broker.cluster().topicId(link.topic()).isEmpty()) {
            feeds.computeIfAbsent(
                queue.id(),
                id -> new TopicFeed(worker, readAhead, queue, link, rights.permit(queue, link)));
          }
        }
      }
      for (long id : List.copyOf(feeds.keySet())) {
        if (!wanted.contains(id)) {
          requireNonNull(feeds.remove(id)).close();
        }
      }
      feeds.values().forEach(TopicFeed::tick);
    }

    /** A feed runs beside its queue. Two may overlap in a failover, which repeats messages. */
    private boolean isFedHere(Queue queue) {
      ShardId shard = queue.shard();
      return queue.type() != QueueType.STREAM
          && broker.cluster().brokerId()
              == (shard.isLocal()
                  ? shard.node()
                  : InternalTopic.leader(broker.cluster(), shard.topic(), shard.partition()));
    }

    private boolean mayRead(Queue queue, TopicLink link) {
      boolean allowed = rights.declarerMay(LogCluster.Access.READ, queue, link);
      if (allowed) {
        refused.remove(queue.id());
      } else if (refused.add(queue.id())) {
        log.warn(
            "Pausing the feed of {} until the user who declared it may read its topic topic={}"
                + " user={}",
            queue,
            link.topic(),
            link.declarer());
      }
      return allowed;
    }

    CompletableFuture<Void> stop() {
      stopped = true;
      feeds.values().forEach(TopicFeed::close);
      return CompletableFuture.allOf(
          feeds.values().stream().map(TopicFeed::save).toArray(CompletableFuture<?>[]::new));
    }
  }
}
