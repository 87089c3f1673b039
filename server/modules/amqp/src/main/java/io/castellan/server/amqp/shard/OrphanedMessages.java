package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueDeletion;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.queue.QueueState;
import io.castellan.server.amqp.shard.Block.QueueName;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.RecordLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what becomes of a leader's messages whose queue the definitions lack.
 *
 * <p>Invariant: once the log names a queue, only its {@link QueueEnd} or a {@link QueueDeletion}
 * deletes its messages. Without one, the definitions are damaged, older or lost. The messages then
 * wait for their definition to come back, or move to a new queue of the same name, their heir.
 */
final class OrphanedMessages {
  private static final Logger log = LoggerFactory.getLogger(OrphanedMessages.class);

  /** The time for an fsync of the log, before the definitions give up a deletion's record. */
  private static final long RETIRE_MS = 1000;

  private record Move(QueueState from, Queue heir) {}

  private final ShardId shard;
  private final RecordLog records;
  private final ShardStore store;
  private final BlockCommitter committer;
  private final Lane lane;
  private final ShardHost host;
  private final ShardLeader leader;
  private final EndedQueues ended;
  private final Set<QueueDeletion> retiring = new HashSet<>();
  private final Map<Long, Move> moves = new HashMap<>();

  /** The stored queues that are not in service. A change of the definitions visits only these. */
  private final Set<Long> undefined = new LinkedHashSet<>();

  /**
   * The queues that were still undefined after this node had synchronized its definitions. Only
   * their messages may move, since any other queue may just be newer than this node's definitions.
   */
  private final Set<Long> missing = new HashSet<>();

  private long checkedVersion = Definitions.UNKNOWN;
  private int checkedLevel;
  private boolean syncing;

  OrphanedMessages(
      ShardId shard,
      RecordLog records,
      ShardStore store,
      BlockCommitter committer,
      Lane lane,
      ShardHost host,
      ShardLeader leader,
      EndedQueues ended) {
    this.shard = shard;
    this.records = records;
    this.store = store;
    this.committer = committer;
    this.lane = lane;
    this.host = host;
    this.leader = leader;
    this.ended = ended;
    checkedLevel = host.definitions().level();
    undefined.addAll(store.queues());
    undefined.addAll(store.endedQueues());
  }

  /** Prepares to serve a queue, which must not get the messages of another that had its id. */
  void claim(Queue queue) {
    endMove(queue.id());
    ended.stop(queue.id());
    undefined.remove(queue.id());
    missing.remove(queue.id());
    if (reusesId(queue)) {
      // Older definitions have given the id to another queue. The stored messages move to a
      // negative id, which no definition has, and become orphans under their own queue's name.
      long unused = Math.min(0, store.queues().stream().min(Long::compare).orElse(0L)) - 1;
      store.renumbered(queue.id(), unused);
      committer.writer().renumbered(queue.id(), unused);
      onUndefined(unused);
    }
  }

  void onUndefined(long id) {
    undefined.add(id);
    checkedVersion = Definitions.UNKNOWN;
  }

  /**
   * Returns whether a queue that has left the definitions was deleted, rather than lost. One that
   * went with its vhost does not count, since its dead letters have nowhere to go.
   */
  boolean isDeleted(Queue queue) {
    Definitions definitions = host.definitions();
    return definitions.vhost(queue.vhost()) != null
        && (shard.isLocal() || definitions.get(QueueDeletion.of(queue).stored().key()) != null);
  }

  boolean reusesId(Queue queue) {
    QueueName stored = store.name(queue.id());
    return stored != null && !stored.equals(nameOf(queue));
  }

  /** Makes sure that the log names a queue in service that has messages. */
  void name(long id) {
    Queue queue = !shard.isLocal() && store.name(id) == null ? definition(id) : null;
    // Deletions leave no records while a member runs release 0.3.
    if (queue != null && host.definitions().level() >= FormatLevel.TAGGED) {
      store.named(id, nameOf(queue));
      committer.writer().named(id, nameOf(queue));
    }
  }

  private static QueueName nameOf(Queue queue) {
    return new QueueName(queue.vhost(), queue.name());
  }

  @Nullable Queue definition(long id) {
    Queue queue = host.definitions().queue(id);
    return queue != null && queue.shard().equals(shard) ? queue : null;
  }

  @Nullable Queue heir(long id) {
    Move move = moves.get(id);
    return move == null ? null : move.heir;
  }

  /** Follows the definitions. Runs a few times a second. */
  void check() {
    Definitions definitions = host.definitions();
    if (checkedVersion == definitions.version() && !ended.isAnyDrained()) {
      return;
    }
    checkedVersion = definitions.version();
    if (checkedLevel != definitions.level()) {
      checkedLevel = definitions.level();
      store.queues().stream().filter(id -> store.count(id) > 0).forEach(this::name);
    }
    List<Long> absent = undefined.stream().filter(id -> definition(id) == null).toList();
    // The definitions change on another thread, and get a deletion's record before they lose its
    // queue. Reading in the opposite order finds the record of every deleted queue seen above.
    applyDeletions();
    List<Long> unexplained = new ArrayList<>();
    for (long id : absent) {
      QueueName name = store.name(id);
      if (leader.serves(id) || ended.drain(id)) {
        continue;
      }
      if (store.count(id) == 0
          || (name == null && id > 0 && (shard.isLocal() || definitions.isDeleted(id)))) {
        delete(id);
      } else if (name != null && missing.contains(id)) {
        move(id, name);
      } else if (name != null) {
        unexplained.add(id);
      }
    }
    if (!unexplained.isEmpty() && !syncing) {
      syncing = true;
      host.syncDefinitions()
          .whenCompleteAsync(
              (_, failure) -> onSynced(failure == null ? unexplained : List.of()), lane);
    }
  }

  private void onSynced(List<Long> ids) {
    syncing = false;
    checkedVersion = Definitions.UNKNOWN;
    for (long id : ids) {
      QueueName name = store.name(id);
      if (name != null && definition(id) == null && missing.add(id)) {
        log.warn(
            "Keeping the messages of a queue that the definitions lack, although it was not deleted. Put the current definitions back, or declare the queue again, which then gets them vhost={} queue={} messages={} partition={}",
            name.vhost(),
            name.name(),
            store.count(id),
            shard);
      }
    }
  }

  private void applyDeletions() {
    List<QueueDeletion> applied = new ArrayList<>();
    for (QueueDeletion deletion : QueueDeletion.all(host.definitions(), shard)) {
      long id = deletion.queue();
      if (definition(id) == null && retiring.add(deletion)) {
        applied.add(deletion);
        leader.refresh(id);
        QueueName name = store.name(id);
        // Invariant: a deletion takes no dead letter with it.
        if (!ended.drain(id)
            && (name == null
                || deletion.equals(QueueDeletion.of(shard, id, name.vhost(), name.name())))) {
          delete(id);
        }
      }
    }
    if (!applied.isEmpty()) {
      committer.writer().begin(); // A leader that has been replaced cannot commit.
      committer.afterCommit(() -> {
        records.flush();
        lane.schedule(RETIRE_MS, () -> applied.forEach(this::retire));
      });
    }
  }

  private void retire(QueueDeletion deletion) {
    host.retire(deletion)
        .whenCompleteAsync(
            (_, failure) -> {
              retiring.remove(deletion);
              checkedVersion = Definitions.UNKNOWN;
            },
            lane);
  }

  private void delete(long id) {
    endMove(id);
    missing.remove(id);
    ended.stop(id);
    undefined.remove(id);
    if (store.count(id) > 0 || store.name(id) != null || store.end(id) != null) {
      committer.writer().deleted(id);
    }
    store.deleted(id);
  }

  private void move(long id, QueueName name) {
    Queue heir = host.definitions().queue(name.vhost(), name.name());
    if (Objects.equals(heir, heir(id))) {
      return;
    }
    endMove(id);
    if (heir != null) {
      QueueState from = leader.openUndefined(id, name.vhost(), name.name(), heir.type());
      from.forwardAll();
      moves.put(id, new Move(from, heir));
      leader.advance(from);
    }
  }

  private void endMove(long id) {
    Move move = moves.remove(id);
    if (move != null) {
      leader.release(move.from);
    }
  }
}
