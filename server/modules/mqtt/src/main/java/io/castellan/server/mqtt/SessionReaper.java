package io.castellan.server.mqtt;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Member;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends delayed wills and those of a dead node's clients, and deletes expired sessions and retained
 * messages. It visits nothing before that is due, and belongs to a worker's loop.
 */
final class SessionReaper {
  private static final long TICK_MS = 200;
  private static final int MAX_IN_FLIGHT = 512;

  /** How long the node that decides for the cluster goes first. It may not have the plug-in. */
  private static final long TURN_MS = 3000;

  private record Due(long atMs, ClientState state, boolean overdue) {}

  private final SessionOwners owners;
  private final BrokerWorker worker;
  private final AmqpBroker broker;
  private final Map<Definition.Key, Due> byKey = new HashMap<>();
  private final NavigableSet<Due> timers =
      new TreeSet<>(
          Comparator.comparingLong(Due::atMs).thenComparingLong(due -> due.state.token()));
  private int inFlight;

  SessionReaper(SessionOwners owners, BrokerWorker worker) {
    this.owners = owners;
    this.worker = worker;
    this.broker = worker.broker();
  }

  void start() {
    broker
        .catalog()
        .listen((old, now) -> {
          if (old instanceof Member) {
            checkAll();
          } else if (mayExpire(old) || mayExpire(now)) {
            check(requireNonNull(now == null ? old : now).key());
          }
        });
    checkAll();
    worker.loop().scheduleWithFixedDelay(this::advance, TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
  }

  private static boolean mayExpire(@Nullable Definition definition) {
    return definition instanceof ClientState state
        && state.token() != 0
        && (state.table().equals(SessionId.TABLE) || state.table().equals(RetainedMessages.TABLE));
  }

  private void checkAll() {
    broker
        .definitions()
        .all(ClientState.class)
        .filter(SessionReaper::mayExpire)
        .forEach(state -> check(state.key()));
  }

  /** Reschedules the timer of a state. Runs on any thread. */
  void check(Definition.Key key) {
    worker
        .loop()
        .execute(() -> {
          Optional.ofNullable(byKey.remove(key)).ifPresent(timers::remove);
          if (broker.definitions().get(key) instanceof ClientState state && mayExpire(state)) {
            schedule(new Due(dueMs(state), state, false));
          }
        });
  }

  private long dueMs(ClientState state) {
    if (state.table().equals(RetainedMessages.TABLE)) {
      return RetainedMessages.read(state).expiresAtMs();
    } else if (owners.holds(state.token())) {
      return Long.MAX_VALUE;
    }
    SessionRecord record = SessionRecord.of(state);
    if (record.incarnation() == 0) {
      return record.dueMs();
    }
    return owners.isHeldElsewhere(record) ? Long.MAX_VALUE : 0;
  }

  private void schedule(Due due) {
    if (due.atMs != Long.MAX_VALUE
        && due.state.equals(broker.definitions().get(due.state.key()))
        && byKey.putIfAbsent(due.state.key(), due) == null) {
      timers.add(due);
    }
  }

  private void advance() {
    long nowMs = broker.clock().wallClockMs();
    while (inFlight < MAX_IN_FLIGHT && !timers.isEmpty() && timers.first().atMs <= nowMs) {
      Due due = requireNonNull(timers.pollFirst());
      byKey.remove(due.state.key());
      Due later = new Due(nowMs + TURN_MS, due.state, true);
      if (due.overdue || broker.membership().decides()) {
        inFlight++;
        reap(due.state)
            .whenCompleteAsync(
                (_, failure) -> {
                  inFlight--;
                  if (failure != null && dueMs(due.state) <= nowMs) {
                    schedule(later);
                  }
                  advance();
                },
                worker.loop());
      } else {
        schedule(later);
      }
    }
  }

  private CompletableFuture<?> reap(ClientState state) {
    return state.table().equals(SessionId.TABLE)
        ? owners.settle(
            worker,
            new SessionId(state.vhost(), state.name()),
            SessionRecord.of(state),
            state.token())
        : broker
            .catalog()
            .submit(new Change.Fenced(state.key(), state.token(), List.of(state.key()), List.of()));
  }
}
