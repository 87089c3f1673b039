package io.castellan.server.amqp.catalog;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.catalog.CatalogWriter.Update;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.ChangeRules.Added;
import io.castellan.server.amqp.definition.ChangeRules.Edit;
import io.castellan.server.amqp.definition.ChangeRules.Removed;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.logs.LogCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's copy of the definitions, and the way to change them. Thread-safe.
 *
 * <p>Only the control lane changes the copy, and only with the writer's updates. That includes the
 * writer's own node, which follows the writer like any other.
 */
public final class Catalog {
  /** Follows the definitions on the control lane. A null side is an addition or a removal. */
  public interface Listener {
    void onChange(@Nullable Definition old, @Nullable Definition now);
  }

  private static final Logger log = LoggerFactory.getLogger(Catalog.class);

  /** How long a change is retried while the definitions have no leader. */
  static final long TIMEOUT_MS = 30_000;

  private static final long RETRY_MS = 25;

  /** However many changes wait for a writer, about this many are retried each millisecond. */
  private static final int RETRIES_PER_MS = 16;

  /** Changes of this size take turns in a window, so that logins do not wait behind all of them. */
  private static final int LARGE_BYTES = 8 << 10;

  private static final int WINDOW_BYTES = 1 << 20;

  /**
   * The heap that a definition takes besides its text: in the copy, the writer's, and the tables.
   */
  private static final int ENTRY_BYTES = 900;

  private static final int BINDING_WORD_BYTES = 400;

  private final LogCluster cluster;
  private final PeerLinks peers;
  private final Lane lane;
  private final StateBudget.Account account;
  private final StateBudget.Account clientAccount;
  private final ClientStateLimits limits;
  private final UpdateParts parts = new UpdateParts();
  private final MemoryPool window = new MemoryPool(WINDOW_BYTES);

  /** By fence, the last change that waits for the window. No later one overtakes it. */
  private final Map<Definition.Key, MemoryPool.Lease> waiting = new HashMap<>();

  private final CatalogWriter writer;
  private final Definitions definitions;
  private final List<Listener> listeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<Set<String>>> lossListeners = new CopyOnWriteArrayList<>();
  private @Nullable Link following;
  private @Nullable ScheduledTaskHandle retry;
  private volatile Definition.@Nullable Member joined;
  private boolean restating;
  private int unfinished;

  /** The unlogged period of which the copy has definitions. */
  private long period = CatalogMark.NONE;

  private long recalledPeriod = CatalogMark.NONE;

  public Catalog(
      Definitions definitions,
      LogCluster cluster,
      PeerLinks peers,
      MemberTracker members,
      Lane lane,
      StateBudget.Scope budget,
      long memoryAlarmBytes,
      SnapshotPolicy policy) {
    this.definitions = definitions;
    this.cluster = cluster;
    this.peers = peers;
    this.lane = lane;
    this.account = budget.open(StateKind.QUEUES);
    this.clientAccount = budget.open(StateKind.CLIENT_STATE);
    this.limits = new ClientStateLimits(budget.budget(), memoryAlarmBytes);
    this.writer =
        new CatalogWriter(definitions, cluster, peers, members, lane, policy, limits, this::follow);
    peers.serve(
        CatalogWriter.UPDATE,
        (link, update) -> CompletableFuture.supplyAsync(() -> receive(link, update), lane));
    peers.serve(
        PeriodRecall.RECALL,
        (link, wanted) -> CompletableFuture.supplyAsync(() -> recall(wanted), lane));
  }

  public Definitions definitions() {
    return definitions;
  }

  public ClientStateLimits limits() {
    return limits;
  }

  public void listen(Listener listener) {
    listeners.add(listener);
  }

  /** Tells a listener, on the lane, the owners whose exclusive queues or bindings were lost. */
  public void onExclusivesLost(Consumer<Set<String>> listener) {
    lossListeners.add(listener);
  }

  /** Finds the writer, or becomes it. Runs on the lane, every second and when leaders change. */
  public void refresh() {
    writer.checkRole();
    follow();
    restateMember();
    parts.forgetClosedLinks();
    limits.logWarnings(definitions);
  }

  /**
   * Stores this node's member record again if it has the wrong format level. That happens when a
   * writer of an older release has stored it without the fields that it does not know.
   */
  private void restateMember() {
    Definition.Member self = joined;
    Definition.Member stored = self == null ? null : definitions.member(self.brokerId());
    if (self == null
        || stored == null
        || stored.incarnation() != self.incarnation()
        || stored.level() == self.level()
        || restating) {
      return;
    }
    Link link = writerLink();
    if (link != null && link.level() >= FormatLevel.TAGGED) {
      restating = true;
      link.call(CatalogWriter.CHANGE, new Change.Put(self))
          .whenCompleteAsync((result, failure) -> restating = false, lane);
    }
  }

  private @Nullable Link writerLink() {
    int leader = InternalTopic.leader(cluster, InternalTopic.DEFINITIONS.topic(), 0);
    return leader < 0 ? null : peers.link(leader);
  }

  private void follow() {
    Link link = writerLink();
    if (link == null || link.equals(following)) {
      return;
    }
    following = link;
    link.call(CatalogWriter.FOLLOW, definitions.version())
        .whenCompleteAsync(
            (_, failure) -> {
              following = null;
              if (failure != null) {
                Optional.ofNullable(retry).ifPresent(ScheduledTaskHandle::cancel);
                retry = lane.schedule(4 * RETRY_MS, this::follow);
              }
            },
            lane);
  }

  /**
   * Makes a change, and completes on any thread once it is committed and has been pushed to the
   * nodes that follow the writer. After a timeout, the change may still take effect.
   *
   * @return whether anything changed. Fails with an {@link AmqpException}
   */
  public CompletableFuture<Boolean> submit(Change change) {
    return submit(change, () -> true);
  }

  /** Makes a change, but fails before any attempt at which it is no longer wanted. */
  public CompletableFuture<Boolean> submit(Change change, BooleanSupplier isWanted) {
    if (change instanceof Change.Join join) {
      joined = join.member();
    }
    Definition added =
        change instanceof Change.Create create
            ? create.definition()
            : change instanceof Change.Put put ? put.definition() : null;
    if (added != null
        && definitions.get(added.key()) == null
        && !account.admitsNew(heapBytes(added))) {
      return failedFuture(
          new AmqpException(
              ReplyCode.PRECONDITION_FAILED,
              "cannot add a "
                  + added.key().kind()
                  + ": the node's heap has no room for more definitions"));
    }
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    long deadlineMs = lane.clock().monotonicMs() + TIMEOUT_MS;
    lane.execute(() -> begin(change, deadlineMs, isWanted, result));
    return result;
  }

  /** Completes once this node has every change that the writer had when it was asked. */
  public CompletableFuture<Boolean> sync() {
    return submit(new Change.DeleteQueue(0)); // No queue has that id.
  }

  private void begin(
      Change change, long deadlineMs, BooleanSupplier isWanted, CompletableFuture<Boolean> result) {
    // The caller may complete its own future, on any thread. This one completes on the lane.
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    unfinished++;
    done.whenComplete((changed, failure) -> {
      unfinished--;
      if (failure == null) {
        result.complete(changed);
      } else {
        result.completeExceptionally(failure);
      }
    });
    if (change instanceof Change.Fenced fenced) {
      long bytes = 0;
      for (ClientState state : fenced.stored()) {
        bytes += state.value().length + state.name().length();
      }
      if (bytes >= LARGE_BYTES || waiting.containsKey(fenced.fence())) {
        MemoryPool.Lease lease = window.lease(bytes);
        waiting.put(fenced.fence(), lease);
        done.whenComplete((changed, failure) -> lease.close());
        lease.then(
            lane,
            () -> {
              waiting.remove(fenced.fence(), lease);
              attempt(change, deadlineMs, isWanted, done);
            });
        return;
      }
    }
    attempt(change, deadlineMs, isWanted, done);
  }

  private long retryMs() {
    return RETRY_MS + unfinished / RETRIES_PER_MS;
  }

  /** Every change is idempotent, so one whose response was lost can be sent again. */
  private void attempt(
      Change change, long deadlineMs, BooleanSupplier isWanted, CompletableFuture<Boolean> result) {
    Link link = writerLink();
    long leftMs = deadlineMs - lane.clock().monotonicMs();
    if (!isWanted.getAsBoolean()) {
      result.completeExceptionally(
          new AmqpException(ReplyCode.CONNECTION_FORCED, "the change is no longer wanted"));
      return;
    } else if (leftMs <= 0) {
      result.completeExceptionally(
          new AmqpException(
              ReplyCode.INTERNAL_ERROR,
              "the definitions cannot be changed: too few nodes are running, or a disk is full"));
      return;
    }
    try {
      limits.check(definitions, change);
    } catch (AmqpException refusal) {
      result.completeExceptionally(refusal);
      return;
    }
    Runnable again =
        () -> lane.schedule(retryMs(), () -> attempt(change, deadlineMs, isWanted, result));
    if (link == null) {
      again.run();
      return;
    }
    long seen = definitions.revision();
    link.call(CatalogWriter.CHANGE, change)
        .orTimeout(leftMs, TimeUnit.MILLISECONDS)
        .whenCompleteAsync(
            (response, failure) -> {
              // A replaced writer needs no commit to find that there is nothing to do.
              if (failure != null || response.revision() < seen) {
                again.run();
              } else if (!response.refusal().isEmpty()) {
                result.completeExceptionally(
                    new AmqpException(response.code(), response.refusal()));
              } else {
                awaitRevision(
                    response.revision(), deadlineMs, () -> result.complete(response.changed()));
              }
            },
            lane);
  }

  /** Waits for a change that the writer did not push here, because this node was not following. */
  private void awaitRevision(long revision, long deadlineMs, Runnable then) {
    if (definitions.revision() >= revision || lane.clock().monotonicMs() > deadlineMs) {
      then.run();
    } else {
      follow();
      lane.schedule(retryMs(), () -> awaitRevision(revision, deadlineMs, then));
    }
  }

  private PeriodRecall.Recalled recall(long wanted) {
    recalledPeriod = Math.max(recalledPeriod, wanted);
    Definition.Member self = joined;
    Stream<Definition> candidates =
        wanted != period
            ? Stream.empty()
            : Stream.concat(
                definitions.all(Definition.Queue.class), definitions.all(Definition.Binding.class));
    return new PeriodRecall.Recalled(
        self == null ? 0 : self.incarnation(),
        candidates.filter(definition -> definitions.exclusiveQueueOf(definition) != null).toList());
  }

  private boolean receive(Link link, Update update) {
    if (!update.complete()) {
      return apply(update, update.edits());
    }
    // This node's own writer keeps its values in any case, so the copy shares those.
    boolean local = link.equals(peers.link(cluster.brokerId()));
    List<Edit> edits = parts.add(link, update, local ? null : definitions);
    return edits != null && (update.more() || apply(update, edits));
  }

  /** Returns false if earlier edits are missing, which makes the writer send everything. */
  private boolean apply(Update update, List<Edit> edits) {
    long have = definitions.revision();
    if (update.period() != CatalogMark.NONE && update.period() <= recalledPeriod) {
      // Invariant: once a new writer has recalled a period, the old one confirms nothing in it.
      return false;
    } else if (update.revision() <= have) {
      return true;
    } else if (update.complete()) {
      Set<Definition.Key> kept = edits.stream().map(Edit::key).collect(Collectors.toSet());
      Stream<Edit> gone =
          definitions.all().stream()
              .map(Definition::key)
              .filter(key -> !kept.contains(key))
              .map(Removed::new);
      // Additions come first: one of them may say that an absent queue is lost, not deleted.
      edits = Stream.concat(edits.stream(), gone).toList();
    } else if (!update.continues(have)) {
      return false;
    }
    List<Runnable> notices = new ArrayList<>();
    Set<String> owners = new HashSet<>();
    for (Edit edit : edits) {
      Definition now = edit instanceof Added added ? added.definition() : null;
      Definition old = now != null ? definitions.put(now) : definitions.remove(edit.key());
      if (!Objects.equals(old, now)) {
        boolean isClientState = (now == null ? old : now) instanceof ClientState;
        (isClientState ? clientAccount : account).add(heapBytes(now) - heapBytes(old));
        notices.add(() -> listeners.forEach(listener -> listener.onChange(old, now)));
        boolean sameQueue =
            old instanceof Definition.Queue before
                && now instanceof Definition.Queue after
                && before.id() == after.id();
        if (update.complete() && !sameQueue) {
          Optional.ofNullable(old)
              .map(definitions::exclusiveQueueOf)
              .ifPresent(queue -> owners.add(queue.owner()));
        }
      }
    }
    // Invariant: the revision moves after the edits. Other threads read without a lock, and would
    // otherwise take a new queue for a deleted one: its id reached, but its definition absent.
    definitions.setRevision(update.revision());
    notices.forEach(Runnable::run);
    // Invariant: no client keeps its connection while its exclusive queue vanishes. A new writer
    // has given the period up if it says so, or if its release leaves the mark as it is.
    if (period != CatalogMark.NONE
        && !owners.isEmpty()
        && (period == CatalogMark.LOST_PERIOD.in(definitions)
            || period == CatalogMark.PERIOD.in(definitions))) {
      log.warn(
          "The other AMQP nodes have restarted without some exclusive queues or their bindings. Closing the connections that own them, so that the clients declare them again");
      lossListeners.forEach(listener -> listener.accept(owners));
    }
    period = update.period();
    return true;
  }

  private static long heapBytes(@Nullable Definition definition) {
    if (definition == null) {
      return 0;
    } else if (definition instanceof ClientState state) {
      return state.heapBytes();
    }
    long words =
        definition instanceof Definition.Binding binding
            ? binding.routingKey().chars().filter(c -> c == '.').count() + 1
            : 0;
    // A parsed table takes several times its encoded size.
    return ENTRY_BYTES
        + words * BINDING_WORD_BYTES
        + 8L * CatalogLoader.VALUES.toBytes(definition).length;
  }
}
