package io.castellan.server.amqp.definition;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.amqp.wire.WireId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Applies changes to the writer's definitions, and keeps every reference between them valid. */
public final class ChangeRules {
  /** What becomes of one definition. */
  public sealed interface Edit {
    Definition.Key key();
  }

  @WireId("Added")
  public record Added(Definition definition) implements Edit {
    @Override
    public Definition.Key key() {
      return definition.key();
    }
  }

  @WireId("Removed")
  public record Removed(Definition.Key key) implements Edit {}

  private static final Map<String, String> BUILT_IN_EXCHANGES =
      Map.of(
          "", "direct",
          "amq.direct", "direct",
          "amq.fanout", "fanout",
          "amq.topic", "topic",
          "amq.headers", "headers",
          "amq.match", "headers");

  private final Definitions definitions;
  private final boolean unlogged;
  private final List<Edit> edits = new ArrayList<>();

  private ChangeRules(Definitions definitions, boolean unlogged) {
    this.unlogged = unlogged;
    this.definitions = definitions;
  }

  /**
   * Applies a change, advances the version by one for each edit, and returns the edits.
   *
   * @throws AmqpException if the change is refused, in which case nothing has changed
   */
  public static List<Edit> apply(Definitions definitions, Change change) {
    return apply(definitions, change, false);
  }

  /** With {@code unlogged}, the version stays, and a new queue gets the id of the next revision. */
  public static List<Edit> apply(Definitions definitions, Change change, boolean unlogged) {
    ChangeRules rules = new ChangeRules(definitions, unlogged);
    if (change instanceof Change.Create create) {
      rules.add(create.definition(), false);
    } else if (change instanceof Change.Put put) {
      Definition definition = put.definition();
      rules.add(definition, !(definition instanceof Queue || definition instanceof Exchange));
    } else if (change instanceof Change.Delete delete) {
      check(definitions, delete);
      rules.delete(delete.key());
    } else if (change instanceof Change.DeleteQueue delete) {
      Queue queue = definitions.queue(delete.id());
      if (queue != null && (!delete.ifUnlinked() || definitions.topicLink(queue.id()) == null)) {
        rules.delete(queue.key());
      }
    } else if (change instanceof Change.Fenced fenced) {
      rules.applyFenced(fenced);
    } else if (change instanceof Change.SetArguments set) {
      rules.setArguments(set);
    } else if (change instanceof Change.Join join) {
      rules.join(join.member(), join.defaults());
    } else if (change instanceof Change.Down down) {
      rules.endRun(down.member());
    }
    if (!unlogged && !rules.edits.isEmpty()) {
      definitions.setVersion(definitions.version() + rules.edits.size());
    }
    return rules.edits;
  }

  public static boolean isAboutMembers(Change change) {
    return change instanceof Change.Join
        || change instanceof Change.Down
        || (change instanceof Change.Put put && put.definition() instanceof Member)
        || (change instanceof Change.Delete delete && delete.key().kind().equals(Member.KIND));
  }

  /** Refuses a deletion whose condition does not hold. */
  public static void check(Definitions definitions, Change.Delete delete) {
    Definition.Key key = delete.key();
    if (delete.ifUnused() && !definitions.bindingsFrom(key).isEmpty()) {
      String what = Definition.describe(key.kind(), key.names().get(0), key.names().get(1));
      throw new AmqpException(ReplyCode.PRECONDITION_FAILED, what + " in use");
    }
  }

  private void applyFenced(Change.Fenced change) {
    Definition fence = definitions.get(change.fence());
    if ((fence instanceof Definition.ClientState state ? state.token() : 0) == change.token()) {
      change.stored().forEach(this::checkReferences);
      change.deleted().forEach(this::delete);
      change.stored().forEach(state -> add(state, !change.ifAbsent()));
    } else if (fence == null || !change.stored().contains(fence)) { // Otherwise this is a retry.
      throw new AmqpException(ReplyCode.RESOURCE_LOCKED, "another connection has taken over");
    }
  }

  private void setArguments(Change.SetArguments change) {
    Queue queue = definitions.queue(change.queueId());
    if (queue == null) {
      return;
    }
    Queue changed =
        change.consumed() ? queue.asConsumed() : queue.withArguments(change.arguments());
    if (!changed.equals(queue)) {
      Arguments.check(changed);
      definitions.put(changed);
      edits.add(new Added(changed));
    }
  }

  private void add(Definition definition, boolean replace) {
    Definition old = definitions.get(definition.key());
    if (old != null && (!replace || old.equals(definition))) {
      return;
    }
    checkReferences(definition);
    Definition added =
        definition instanceof Queue queue
            ? queue.withId(
                unlogged ? definitions.nextUnloggedId() : definitions.version() + edits.size() + 1)
            : definition;
    definitions.put(added);
    edits.add(new Added(added));
    if (old == null && definition instanceof Vhost vhost) {
      String name = vhost.name();
      BUILT_IN_EXCHANGES.forEach((exchange, type) ->
          add(new Exchange(name, exchange, type, true, false, false, FieldTable.EMPTY), false));
      add(new Exchange(name, Exchange.TRACE, "topic", true, false, true, FieldTable.EMPTY), false);
    }
  }

  private void checkReferences(Definition definition) {
    String vhost = definition.vhost();
    boolean internal = definition instanceof Parameter && vhost.equals(Parameter.INTERNAL);
    require(
        internal || vhost.isEmpty() || definitions.vhost(vhost) != null, "vhost '" + vhost + "'");
    String user = definition.user();
    require(user.isEmpty() || definitions.user(user) != null, "user '" + user + "'");
    if (definition instanceof Binding binding) {
      for (Definition.Key end : List.of(binding.sourceKey(), binding.destinationKey())) {
        require(
            definitions.get(end) != null,
            Definition.describe(end.kind(), vhost, end.names().get(1)));
      }
    } else if (definition instanceof Queue queue && queue.type() == QueueType.DELAY) {
      String exchange = queue.delayExchange();
      require(
          definitions.exchange(vhost, exchange) != null,
          Definition.describe("exchange", vhost, exchange));
    } else if (definition instanceof Queue queue) {
      // Nothing would delete a queue that arrives after its node's next start.
      Member home = definitions.member(queue.shard().node());
      require(
          home == null || Math.abs(home.incarnation()) == queue.shard().incarnation(),
          "node for this queue");
      long limit = definitions.limit(vhost, "", "max-queues");
      if (definitions.queueCount(vhost) >= limit) {
        throw new AmqpException(
            ReplyCode.PRECONDITION_FAILED,
            "cannot declare queue '%s': queue limit in vhost '%s' (%d) is reached"
                .formatted(queue.name(), vhost, limit));
      }
    }
  }

  private static void require(boolean exists, String what) {
    if (!exists) {
      throw new AmqpException(ReplyCode.NOT_FOUND, "no " + what);
    }
  }

  private void delete(Definition.Key key) {
    // A loop, because a chain of auto-delete exchanges can be deeper than the stack.
    Deque<Definition.Key> doomed = new ArrayDeque<>(List.of(key));
    while (!doomed.isEmpty()) {
      Definition.Key next = doomed.poll();
      Definition old = definitions.remove(next);
      if (old != null) {
        // A shard that release 0.3 leads would never remove the record.
        if (old instanceof Queue queue
            && !queue.shard().isLocal()
            && definitions.level() >= FormatLevel.TAGGED) {
          add(QueueDeletion.of(queue).stored(), true);
        }
        edits.add(new Removed(next));
        dependents(old).forEach(dependent -> doomed.add(dependent.key()));
      }
    }
  }

  private Stream<? extends Definition> dependents(Definition removed) {
    if (removed instanceof Vhost vhost) {
      // Bindings go with their ends, unless those have been lost.
      Stream<Definition> candidates =
          definitions.hasLostRecords()
              ? definitions.all().stream()
              : Stream.concat(
                  Stream.concat(definitions.unindexed(), definitions.queues(vhost.name()).stream()),
                  definitions.clientState(vhost.name()));
      return candidates.filter(other -> other.vhost().equals(vhost.name()));
    } else if (removed instanceof User user) {
      return definitions.unindexed().filter(other -> other.user().equals(user.name()));
    } else if (removed instanceof Member member) {
      return localQueues(member);
    } else if (removed instanceof Binding binding) {
      return Stream.ofNullable(definitions.exchange(binding.vhost(), binding.source()))
          .filter(
              source -> source.autoDelete() && definitions.bindingsFrom(source.key()).isEmpty());
    }
    List<Definition> dependents = new ArrayList<>(definitions.bindingsTo(removed.key()));
    if (removed instanceof Exchange exchange) {
      dependents.addAll(definitions.bindingsFrom(exchange.key()));
      Stream.ofNullable(definitions.queue(exchange.vhost(), Queue.delayName(exchange.name())))
          .forEach(dependents::add);
    }
    return dependents.stream();
  }

  private void join(Member member, List<Definition> defaults) {
    if (definitions.get(Parameter.key("", "", Parameter.CLUSTER_ID)) == null) {
      // A cluster that has lost its id is not new, and must not get the default user.
      defaults.stream()
          .filter(definition -> definition instanceof Parameter || !definitions.hasLostRecords())
          .forEach(definition -> add(definition, false));
    }
    Member earlier = definitions.member(member.brokerId());
    if (earlier != null && Math.abs(earlier.incarnation()) != member.incarnation()) {
      deleteLocalQueues(earlier);
      if (definitions.all(Member.class).count() == 1) {
        definitions
            .all(Exchange.class)
            .filter(exchange -> !exchange.durable())
            .toList()
            .forEach(exchange -> delete(exchange.key()));
      }
    }
    add(member, true);
  }

  private void endRun(Member member) {
    Member stored = definitions.member(member.brokerId());
    if (stored != null && !stored.hasEnded() && stored.incarnation() == member.incarnation()) {
      add(stored.ended(), true);
    }
    deleteLocalQueues(member);
  }

  private void deleteLocalQueues(Member member) {
    localQueues(member).toList().forEach(queue -> delete(queue.key()));
  }

  private Stream<Queue> localQueues(Member member) {
    return definitions
        .all(Queue.class)
        .filter(queue -> queue.shard().incarnation() == Math.abs(member.incarnation()));
  }
}
