package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.catalog.InternalTopic;
import io.castellan.server.amqp.catalog.core.TopicView;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Policy;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.RecordLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** This node's shards and their lanes. Thread-safe. */
public final class Shards implements AutoCloseable {
  private static final int MAX_LANES = 6;
  private static final long DRAIN_MS = 2000;
  private static final long LOAD_MS = 5000;
  private static final long SNAPSHOT_MS = 10_000;

  private final LogCluster cluster;
  private final Member self;
  private final List<Lane> lanes = new ArrayList<>();
  private final Map<ShardId, Shard> shards = new HashMap<>();
  private final AtomicInteger nextChoice = new AtomicInteger();
  private final Closer resources = new Closer();

  public Shards(
      LogCluster cluster,
      PeerLinks peers,
      Member self,
      ShardHost host,
      StateBudget.Scope budget,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure) {
    this.cluster = cluster;
    this.self = self;
    Lane io = new Lane("amqp-spill", Integer.MAX_VALUE, clock, onFailure);
    io.markBlocking();
    ShardCleaner.Turn turn = new ShardCleaner.Turn();
    int count = Math.min(MAX_LANES, Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
    for (int i = 0; i < count; i++) {
      Lane lane = new Lane("amqp-queues-" + i, Integer.MAX_VALUE, clock, onFailure);
      lane.markVital();
      lanes.add(lane);
      ShardId id = ShardId.local(self.brokerId(), self.incarnation(), i);
      SpillLog log =
          resources.add(new SpillLog(this::spillDirectory, io, budget.open(StateKind.MESSAGES)));
      shards.put(id, new Shard(id, log, lane, host, budget, turn, () -> false));
    }
    for (InternalTopic topic : List.of(InternalTopic.CLASSIC, InternalTopic.QUORUM)) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        ShardId id = ShardId.replicated(topic.topic(), partition);
        RecordLog log = cluster.log(topic.topic(), partition);
        shards.put(
            id,
            new Shard(
                id,
                log,
                lanes.get(partition % count),
                host,
                budget,
                turn,
                () -> isLedElsewhere(id)));
      }
    }
    resources.add(io).startOnDemand();
    lanes.forEach(lane -> resources.add(lane).startOnDemand());
    peers.receive(ShardApi.REQUEST, this::onRequest);
    peers.serve(ShardApi.BODY, (link, request) -> readBody(link, request, host.memory()));
    peers.onClose(link -> forEach(shard -> shard.withLeader(leader -> leader.onLinkClosed(link))));
  }

  private Path spillDirectory() {
    return cluster.directories().stream()
        .findFirst()
        .orElseThrow(() -> new UncheckedIOException(new IOException("no log directory is usable")));
  }

  /** Returns the broker that owns a shard's queues, or -1. */
  public static int leader(LogCluster cluster, ShardId id) {
    return id.isLocal() ? id.node() : InternalTopic.leader(cluster, id.topic(), id.partition());
  }

  private boolean isLedElsewhere(ShardId id) {
    int leader = leader(cluster, id);
    return leader >= 0 && leader != self.brokerId();
  }

  private void onRequest(Link link, ShardApi.Request request) {
    Shard shard = shards.get(request.shard());
    if (shard == null) {
      ShardApi.detach(link, request.session(), request.attempt());
    } else {
      shard.lane.executeInline(() -> shard.onRequest(link, request));
    }
  }

  private CompletableFuture<ShardApi.BodyResponse> readBody(
      Link link, ShardApi.BodyRequest request, MessageMemory memory) {
    Shard shard = shards.get(request.shard());
    if (shard == null || request.size() > memory.maxReadBytes()) {
      return completedFuture(new ShardApi.BodyResponse(List.of(), shard != null));
    }
    Lease lease = memory.reads.lease(request.size());
    CompletableFuture<ShardApi.BodyResponse> response = new CompletableFuture<>();
    lease.then(
        shard.lane,
        () ->
            shard
                .readBody(request)
                .thenApply(
                    found -> found.stream().map(each -> each.forLevel(link.level())).toList())
                .whenComplete((message, failure) -> {
                  if (failure == null) {
                    response.complete(new ShardApi.BodyResponse(message, false));
                  } else {
                    response.completeExceptionally(failure);
                  }
                  link.flushed().thenRun(lease::close);
                }));
    return response;
  }

  /**
   * Chooses the shard for a new queue.
   *
   * @param here whether to prefer one that this node leads, so that its client needs no relay
   */
  public ShardId choose(QueueType type, boolean replicated, boolean here) {
    int choice = nextChoice.getAndIncrement() & Integer.MAX_VALUE;
    if (type == QueueType.STREAM) {
      return ShardId.NONE;
    } else if (!replicated) {
      return ShardId.local(self.brokerId(), self.incarnation(), choice % lanes.size());
    }
    InternalTopic topic = type == QueueType.QUORUM ? InternalTopic.QUORUM : InternalTopic.CLASSIC;
    TopicView view = topic.view(cluster);
    // A new queue must not go where most of the replicas are down.
    int[] writable =
        IntStream.range(0, view.partitions().size())
            .filter(i -> view.isWritable(i, id -> true))
            .toArray();
    List<ShardId> all =
        (writable.length == 0 ? IntStream.range(0, topic.partitions()) : IntStream.of(writable))
            .mapToObj(i -> ShardId.replicated(topic.topic(), i))
            .toList();
    List<ShardId> led =
        all.stream().filter(id -> here && leader(cluster, id) == self.brokerId()).toList();
    List<ShardId> candidates = led.isEmpty() ? all : led;
    return candidates.get(choice % candidates.size());
  }

  /** Follows the definitions. */
  public void onChange(@Nullable Definition old, @Nullable Definition now) {
    for (Definition side : Arrays.asList(old, now)) {
      if (side instanceof Queue queue && shards.containsKey(queue.shard())) {
        Shard shard = requireNonNull(shards.get(queue.shard()));
        shard.lane.executeOnLaneThread(() -> shard.onQueueChanged(queue.id()));
      }
    }
    if ((now == null ? old : now) instanceof Policy) {
      forEach(shard -> shard.withLeader(ShardLeader::refreshAll));
    }
  }

  public void onClusterChanged() {
    forEach(Shard::onClusterChanged);
  }

  /** Lets followers replay, and leaders clean their logs. */
  public void tick() {
    forEach(Shard::tick);
  }

  private void forEach(Consumer<Shard> action) {
    for (Lane lane : lanes) {
      lane.executeOnLaneThread(
          () -> shards.values().stream().filter(shard -> shard.lane.equals(lane)).forEach(action));
    }
  }

  /** Returns whether a shard that this node should lead is not served. */
  public boolean isAnyStalled() {
    return shards.values().stream()
        .anyMatch(shard -> !shard.isServing() && leader(cluster, shard.id) == self.brokerId());
  }

  public boolean isWarm() {
    return shards.values().stream().allMatch(Shard::isWarm);
  }

  /**
   * Waits until the queues that this node leads are served. The wait is short, so that a shard that
   * replays its whole log does not keep clients from the others.
   */
  public void awaitLoaded() {
    onAll(Shard::whenSettled).completeOnTimeout(null, LOAD_MS, TimeUnit.MILLISECONDS).join();
  }

  /** Returns which shards this node is still loading, as a health check's reason, or null. */
  public @Nullable String reasonLoading(boolean withFollowers) {
    List<String> loading = new ArrayList<>();
    shards.forEach((id, shard) -> {
      boolean elected = leader(cluster, id) == self.brokerId();
      if ((elected || withFollowers) && shard.isLoading(elected)) {
        loading.add(id.toString());
      }
    });
    loading.sort(null);
    return loading.isEmpty()
        ? null
        : "this node is loading the queues of " + String.join(", ", loading);
  }

  /** Returns the counts of the queues that this node owns, by id. */
  public CompletableFuture<Map<Long, QueueStats>> stats() {
    Map<Long, QueueStats> all = new ConcurrentHashMap<>();
    return onAll(
            shard -> {
              shard.withLeader(leader -> all.putAll(leader.stats()));
              return completedFuture(null);
            })
        .thenApply(_ -> all);
  }

  /**
   * Returns the sums of the shards that this node leads, and their queues that have changed since a
   * monotonic time.
   */
  public CompletableFuture<List<ShardReport>> reports(long sinceMs) {
    List<ShardReport> all = new CopyOnWriteArrayList<>();
    return onAll(
            shard -> {
              shard.withLeader(leader -> all.add(leader.report(sinceMs)));
              return completedFuture(null);
            })
        .thenApply(_ -> all);
  }

  /** Returns the ids of the single active consumers of the queues that this node owns. */
  public CompletableFuture<List<Long>> activeConsumers() {
    Set<Long> all = ConcurrentHashMap.newKeySet();
    return onAll(
            shard -> {
              shard.withLeader(leader -> all.addAll(leader.activeConsumers()));
              return completedFuture(null);
            })
        .thenApply(_ -> List.copyOf(all));
  }

  private CompletableFuture<Void> onAll(Function<Shard, CompletableFuture<Void>> action) {
    return CompletableFuture.allOf(
        shards.values().stream()
            .map(shard ->
                CompletableFuture.supplyAsync(() -> action.apply(shard), shard.lane)
                    .thenCompose(done -> done))
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Waits a little for what has been applied to be committed and for the snapshots, and stops. */
  @Override
  public void close() {
    onAll(Shard::drain).completeOnTimeout(null, DRAIN_MS, TimeUnit.MILLISECONDS).join();
    onAll(Shard::stop).completeOnTimeout(null, SNAPSHOT_MS, TimeUnit.MILLISECONDS).join();
    resources.close();
  }
}
