package io.castellan.server.amqp.definition;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Limit;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.wire.FormatLevel;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A set of definitions, with indexes. One thread changes it while others read it, so a reader may
 * see a part of a change.
 */
public final class Definitions {
  /** The version before any definitions are known. */
  public static final long UNKNOWN = -1;

  private static final int SEQUENCE_BITS = 20;
  public static final int MAX_SEQUENCE = (1 << SEQUENCE_BITS) - 1;

  /** A queue whose declaration was not logged has this plus a revision as its id. */
  private static final long UNLOGGED_IDS = 1L << 62;

  private final Map<Definition.Key, Definition> all = new ConcurrentHashMap<>();
  private final Map<Class<?>, Map<Definition.Key, Definition>> byKind = new ConcurrentHashMap<>();
  private final Map<String, Map<String, Queue>> queuesByVhost = new ConcurrentHashMap<>();
  private final Map<Long, Queue> queuesById = new ConcurrentHashMap<>();
  private final Map<Definition.Key, Set<Binding>> bySource = new ConcurrentHashMap<>();
  private final Map<Definition.Key, Set<Binding>> byDestination = new ConcurrentHashMap<>();
  private final Map<Definition.Key, LostRecords> lost = new ConcurrentHashMap<>();
  private final Map<List<String>, NavigableMap<String, Definition.ClientState>> tables =
      new ConcurrentHashMap<>();
  private final Map<String, Long> tableBytes = new ConcurrentHashMap<>();
  private final Map<List<String>, Long> vhostTableBytes = new ConcurrentHashMap<>();
  private final Map<String, Map<String, Parameter>> notes = new ConcurrentHashMap<>();
  private volatile long revision = revision(UNKNOWN, 0);
  private volatile long topologyRevision = revision;
  private volatile int level = FormatLevel.BASE;
  private volatile long maxMessageBytes;
  private boolean topologyChanged;

  /** Returns the offset in the definitions' log up to which every change has been applied. */
  public long version() {
    return version(revision);
  }

  public static long version(long revision) {
    return revision >> SEQUENCE_BITS;
  }

  public void setVersion(long version) {
    setRevision(revision(version, 0));
  }

  /** Returns the number of changes after the version, which the log does not have. */
  public int sequence() {
    return sequence(revision);
  }

  public static int sequence(long revision) {
    return (int) (revision & MAX_SEQUENCE);
  }

  /** Returns the version and the sequence as one number, which grows with every change. */
  public long revision() {
    return revision;
  }

  public static long revision(long version, int sequence) {
    return version << SEQUENCE_BITS | sequence;
  }

  public void setRevision(long revision) {
    if (topologyChanged) {
      topologyChanged = false;
      topologyRevision = revision;
    }
    this.revision = revision;
  }

  /** Returns the last revision that has changed more than client state. */
  public long topologyRevision() {
    return topologyRevision;
  }

  long nextUnloggedId() {
    return UNLOGGED_IDS + revision + 1;
  }

  public @Nullable Definition get(Definition.Key key) {
    return all.get(key);
  }

  public Collection<Definition> all() {
    return all.values();
  }

  /** Returns the definitions of one kind, in no order. The queues include the hidden ones. */
  public <T extends Definition> Stream<T> all(Class<T> kind) {
    return byKind.getOrDefault(kind, Map.of()).values().stream().map(kind::cast);
  }

  /** Returns all but the queues, bindings and client state, which may be many, and have indexes. */
  Stream<Definition> unindexed() {
    return byKind.entrySet().stream()
        .filter(kind -> kind.getKey() != Queue.class && kind.getKey() != Binding.class)
        .filter(kind -> kind.getKey() != Definition.ClientState.class)
        .flatMap(kind -> kind.getValue().values().stream());
  }

  /** Returns all tables of a vhost. */
  public Stream<Definition.ClientState> clientState(String vhost) {
    return tables.entrySet().stream()
        .filter(table -> table.getKey().get(0).equals(vhost))
        .flatMap(table -> table.getValue().values().stream());
  }

  /** Returns the heap that one kind of client state takes, in all vhosts. */
  public long tableBytes(String table) {
    return tableBytes.getOrDefault(table, 0L);
  }

  public long tableBytes(String vhost, String table) {
    return vhostTableBytes.getOrDefault(List.of(vhost, table), 0L);
  }

  private void countBytes(Definition.ClientState state, long bytes) {
    tableBytes.merge(state.table(), bytes, Long::sum);
    vhostTableBytes.merge(
        List.of(state.vhost(), state.table()), bytes, (a, b) -> a + b == 0 ? null : a + b);
  }

  /** Returns the kinds of client state that there have been. */
  public Set<String> tableNames() {
    return tableBytes.keySet();
  }

  /** Returns the internal parameters of a component. */
  Collection<Parameter> notes(String component) {
    return notes.getOrDefault(component, Map.of()).values();
  }

  Collection<Queue> queues(String vhost) {
    return queuesByVhost.getOrDefault(vhost, Map.of()).values();
  }

  /** Returns the exclusive queue that a definition is, or that it binds. Otherwise null. */
  public @Nullable Queue exclusiveQueueOf(Definition definition) {
    Definition target =
        definition instanceof Binding binding ? get(binding.destinationKey()) : definition;
    return target instanceof Queue queue && queue.isExclusive() ? queue : null;
  }

  public @Nullable Vhost vhost(String name) {
    return (Vhost) all.get(Vhost.named(name).key());
  }

  public @Nullable User user(String name) {
    return (User) all.get(User.key(name));
  }

  public @Nullable Permission permission(String vhost, String user) {
    return (Permission) all.get(Permission.key(vhost, user));
  }

  public @Nullable Exchange exchange(String vhost, String name) {
    return (Exchange) all.get(Exchange.key(vhost, name));
  }

  public @Nullable Queue queue(String vhost, String name) {
    return queuesByVhost.getOrDefault(vhost, Map.of()).get(name);
  }

  public @Nullable Queue queue(long id) {
    return queuesById.get(id);
  }

  /**
   * Returns whether a queue is known to be gone, rather than lost, or newer than these definitions.
   */
  public boolean isDeleted(long queueId) {
    return (queueId < UNLOGGED_IDS ? queueId <= version() : queueId < nextUnloggedId())
        && !queuesById.containsKey(queueId)
        && (lost.isEmpty() || lost.values().stream().noneMatch(range -> range.mayDefine(queueId)));
  }

  public boolean hasLostRecords() {
    return !lost.isEmpty();
  }

  /** See {@link LostRecords#LOCK}. */
  public boolean areLoginsLocked() {
    return hasLostRecords() && all.containsKey(LostRecords.LOCK.key());
  }

  public int queueCount(String vhost) {
    return queues(vhost).size();
  }

  public @Nullable TopicLink topicLink(long queueId) {
    return (TopicLink) all.get(TopicLink.key(queueId));
  }

  public @Nullable Member member(int brokerId) {
    return (Member) all.get(Member.key(brokerId));
  }

  /**
   * Returns the {@link FormatLevel} that every member has, running or not. A rollback lowers it.
   */
  public int level() {
    return level;
  }

  /** Returns the least {@link Member#maxMessageBytes} that is known, or 0. */
  public long maxMessageBytes() {
    return maxMessageBytes;
  }

  private void onMembersChanged() {
    level = all(Member.class).mapToInt(Member::level).min().orElse(FormatLevel.BASE);
    maxMessageBytes =
        all(Member.class)
            .mapToLong(Member::maxMessageBytes)
            .filter(bytes -> bytes > 0)
            .min()
            .orElse(0);
  }

  /** Returns a vhost's or a user's limit, or {@code Long.MAX_VALUE}. */
  public long limit(String vhost, String user, String name) {
    return all.get(Limit.key(vhost, user, name)) instanceof Limit limit && limit.value() >= 0
        ? limit.value()
        : Long.MAX_VALUE;
  }

  /**
   * Returns the client state of one kind by name. Do not keep the map: an empty one is replaced.
   */
  public NavigableMap<String, Definition.ClientState> table(String vhost, String table) {
    return tables.getOrDefault(List.of(vhost, table), Collections.emptyNavigableMap());
  }

  public Set<Binding> bindingsFrom(Definition.Key exchange) {
    return bySource.getOrDefault(exchange, Set.of());
  }

  public Set<Binding> bindingsTo(Definition.Key destination) {
    return byDestination.getOrDefault(destination, Set.of());
  }

  /** Adds a definition, and returns the one that it replaces. */
  public @Nullable Definition put(Definition definition) {
    Definition.Key key = definition.key();
    Definition old = all.put(key, definition);
    topologyChanged |= !(definition instanceof Definition.ClientState);
    Optional.ofNullable(LostRecords.of(definition)).ifPresent(range -> lost.put(key, range));
    byKind
        .computeIfAbsent(definition.getClass(), kind -> new ConcurrentHashMap<>())
        .put(key, definition);
    if (definition instanceof Queue queue) {
      if (old instanceof Queue earlier && earlier.id() != queue.id()) {
        queuesById.remove(earlier.id(), earlier);
      }
      queuesById.put(queue.id(), queue);
      queuesByVhost
          .computeIfAbsent(queue.vhost(), name -> new ConcurrentHashMap<>())
          .put(queue.name(), queue);
    } else if (definition instanceof Definition.ClientState state) {
      tables
          .computeIfAbsent(
              List.of(state.vhost(), state.table()), first -> new ConcurrentSkipListMap<>())
          .put(state.name(), state);
      long before = old instanceof Definition.ClientState earlier ? earlier.heapBytes() : 0;
      countBytes(state, state.heapBytes() - before);
    } else if (definition instanceof Member) {
      onMembersChanged();
    } else if (definition instanceof Parameter note && note.vhost().equals(Parameter.INTERNAL)) {
      notes
          .computeIfAbsent(note.component(), first -> new ConcurrentHashMap<>())
          .put(note.name(), note);
    } else if (definition instanceof Binding binding) {
      bySource
          .computeIfAbsent(binding.sourceKey(), k -> ConcurrentHashMap.newKeySet(1))
          .add(binding);
      byDestination
          .computeIfAbsent(binding.destinationKey(), k -> ConcurrentHashMap.newKeySet(1))
          .add(binding);
    }
    return old;
  }

  /** Removes one definition, and returns it. */
  public @Nullable Definition remove(Definition.Key key) {
    Definition old = all.remove(key);
    lost.remove(key);
    if (old != null) {
      requireNonNull(byKind.get(old.getClass())).remove(key);
      topologyChanged |= !(old instanceof Definition.ClientState);
    }
    if (old instanceof Queue queue) {
      queuesById.remove(queue.id(), queue);
      queuesByVhost.computeIfPresent(
          queue.vhost(),
          (vhost, queues) ->
              queues.remove(queue.name()) != null && queues.isEmpty() ? null : queues);
    } else if (old instanceof Definition.ClientState state) {
      tables.computeIfPresent(
          List.of(state.vhost(), state.table()),
          (id, table) -> table.remove(state.name()) != null && table.isEmpty() ? null : table);
      countBytes(state, -state.heapBytes());
    } else if (old instanceof Member) {
      onMembersChanged();
    } else if (old instanceof Parameter note && note.vhost().equals(Parameter.INTERNAL)) {
      notes.computeIfPresent(
          note.component(),
          (component, named) ->
              named.remove(note.name()) != null && named.isEmpty() ? null : named);
    } else if (old instanceof Binding binding) {
      bySource.computeIfPresent(binding.sourceKey(), (k, set) -> without(set, binding));
      byDestination.computeIfPresent(binding.destinationKey(), (k, set) -> without(set, binding));
    }
    return old;
  }

  private static @Nullable Set<Binding> without(Set<Binding> bindings, Binding binding) {
    bindings.remove(binding);
    return bindings.isEmpty() ? null : bindings;
  }
}
