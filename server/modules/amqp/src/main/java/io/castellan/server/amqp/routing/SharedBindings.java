package io.castellan.server.amqp.routing;

import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.message.Origin;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The queues whose bindings have one routing key and one share group. Each message goes to one of
 * them. One thread changes it while others choose.
 */
final class SharedBindings {
  final String group;

  private final Definitions definitions;
  private final String vhost;

  /** How many bindings each queue has. They differ in other arguments, and share one turn. */
  private final NavigableMap<String, Integer> members = new ConcurrentSkipListMap<>();

  private final AtomicReference<String> last = new AtomicReference<>("");

  /** Only the changing thread uses this. */
  private final Set<Definition.Binding> bindings = new HashSet<>();

  SharedBindings(Definitions definitions, String vhost, FieldTable arguments) {
    group = String.valueOf(requireNonNull(arguments.get(Definition.Binding.SHARE_GROUP)).value());
    this.definitions = definitions;
    this.vhost = vhost;
  }

  void add(Definition.Binding binding) {
    if (bindings.add(binding)) {
      members.merge(binding.destination(), 1, Integer::sum);
    }
  }

  /** Returns whether no binding is left. */
  boolean remove(Definition.Binding binding) {
    if (bindings.remove(binding)) {
      members.computeIfPresent(
          binding.destination(), (name, count) -> count > 1 ? count - 1 : null);
    }
    return bindings.isEmpty();
  }

  /** Passes over a queue that has been deleted, since its bindings are removed a moment later. */
  @Nullable Queue choose(long publishId) {
    return publishId == 0 ? nextInTurn() : byId(publishId);
  }

  private @Nullable Queue nextInTurn() {
    while (true) {
      String before = requireNonNull(last.get());
      Queue next = after(before);
      next = next != null ? next : after("");
      if (next == null || last.compareAndSet(before, next.name())) {
        return next;
      }
    }
  }

  private @Nullable Queue after(String start) {
    for (String name = members.higherKey(start); name != null; name = members.higherKey(name)) {
      Queue queue = definitions.queue(vhost, name);
      if (queue != null) {
        return queue;
      }
    }
    return null;
  }

  /** Rendezvous hashing: a repeat finds the same queue on any node, whichever others have left. */
  private @Nullable Queue byId(long publishId) {
    Queue best = null;
    long bestScore = Long.MIN_VALUE;
    for (String name : members.keySet()) {
      Queue queue = definitions.queue(vhost, name);
      if (queue != null && Origin.hash(publishId, queue.id()) >= bestScore) {
        best = queue;
        bestScore = Origin.hash(publishId, queue.id());
      }
    }
    return best;
  }
}
