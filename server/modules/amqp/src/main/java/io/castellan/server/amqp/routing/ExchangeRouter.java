package io.castellan.server.amqp.routing;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Policy;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.Policies;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.message.Message;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routing tables of all exchanges. The control lane changes them while event loops route
 * without a lock, so a message may see a part of a change.
 */
public final class ExchangeRouter {
  /** An exchange, ready for routing. */
  public static final class Table {
    private final Exchange exchange;
    private final BindingMatcher matcher;

    /** By the one binding that stands for each group in the matcher. */
    private final Map<Binding, SharedBindings> groups = new ConcurrentHashMap<>();

    private final LongAdder publishedIn = new LongAdder();
    private final LongAdder publishedOut = new LongAdder();
    private volatile @Nullable String alternate;

    private Table(Exchange exchange) {
      this.exchange = exchange;
      this.matcher = BindingMatcher.of(exchange);
    }

    public Exchange exchange() {
      return exchange;
    }

    /** Returns how many messages were published to the exchange on this node. */
    public long publishedIn() {
      return publishedIn.sum();
    }

    /** Returns how many copies of them went to queues. */
    public long publishedOut() {
      return publishedOut.sum();
    }
  }

  /** The queue that a share group has chosen. */
  public record Share(String group, Queue queue) {}

  /** The most copies that share groups give one queue. A shard's block has ids for so many more. */
  private static final int MAX_COPIES = 1024;

  private final Definitions definitions;
  private final Map<String, Map<String, Table>> tables = new ConcurrentHashMap<>();

  public ExchangeRouter(Definitions definitions) {
    this.definitions = definitions;
  }

  public @Nullable Table table(String vhost, String exchange) {
    return tables.getOrDefault(vhost, Map.of()).get(exchange);
  }

  /** Follows a change that has been applied to the definitions. */
  public void onChange(@Nullable Definition old, @Nullable Definition now) {
    if (old instanceof Exchange exchange) {
      tables.computeIfPresent(
          exchange.vhost(),
          (vhost, map) -> map.remove(exchange.name()) != null && map.isEmpty() ? null : map);
    } else if (old instanceof Binding binding) {
      Stream.ofNullable(table(binding.vhost(), binding.source()))
          .forEach(table -> unbind(table, binding));
    }
    if (now instanceof Exchange exchange) {
      // The table is filled before it is published, or a message could find it without its routes.
      Table table = new Table(exchange);
      findAlternate(table);
      definitions.bindingsFrom(exchange.key()).forEach(binding -> bind(table, binding));
      tables
          .computeIfAbsent(exchange.vhost(), vhost -> new ConcurrentHashMap<>())
          .put(exchange.name(), table);
    } else if (now instanceof Binding binding) {
      Stream.ofNullable(table(binding.vhost(), binding.source()))
          .forEach(table -> bind(table, binding));
    } else if ((now == null ? old : now) instanceof Policy policy) {
      tables.getOrDefault(policy.vhost(), Map.of()).values().forEach(this::findAlternate);
    }
  }

  private void bind(Table table, Binding binding) {
    Binding group = groupOf(table, binding);
    if (group != null) {
      table
          .groups
          .computeIfAbsent(
              group, first -> new SharedBindings(definitions, binding.vhost(), group.arguments()))
          .add(binding);
    }
    table.matcher.add(group == null ? binding : group);
  }

  private static void unbind(Table table, Binding binding) {
    Binding group = groupOf(table, binding);
    if (group == null) {
      table.matcher.remove(binding);
    } else if (table.groups.computeIfPresent(
            group, (same, members) -> members.remove(binding) ? null : members)
        == null) {
      table.matcher.remove(group);
    }
  }

  /** Returns what stands for a binding's share group, or null. It has no destination. */
  private static @Nullable Binding groupOf(Table table, Binding binding) {
    FieldValue name = binding.arguments().get(Binding.SHARE_GROUP);
    if (name == null || !binding.toQueue() || table.matcher instanceof BindingMatcher.Scanning) {
      return null;
    }
    FieldTable arguments = FieldTable.EMPTY.with(Binding.SHARE_GROUP, name);
    return new Binding(
        binding.vhost(), binding.source(), "", true, binding.routingKey(), arguments);
  }

  private void findAlternate(Table table) {
    FieldValue name = table.exchange.arguments().get("alternate-exchange");
    Policy policy = Policies.of(definitions, table.exchange);
    if (name == null && policy != null) {
      name = policy.definition().get("alternate-exchange");
    }
    table.alternate = name == null ? null : name.asString();
  }

  /**
   * Returns the queues for a message, each once, and once more for each share group that chooses
   * it. A message that must wait in a delayed-message exchange gets that exchange's hidden queue.
   */
  public List<Queue> route(Table first, Message message) {
    return route(first, message, null);
  }

  /** Like the other, but adds the share groups' choices to a list of their own, if there is one. */
  public List<Queue> route(Table first, Message message, @Nullable List<Share> shares) {
    String vhost = first.exchange.vhost();
    List<Queue> queues = new ArrayList<>(1);
    List<Table> visits = new ArrayList<>(List.of(first));
    Set<Table> visited = null;
    List<SharedBindings> groups = null;
    Collection<Binding> matches =
        message.otherKeys().isEmpty() ? new ArrayList<>() : new HashSet<>();
    for (int i = 0; i < visits.size(); i++) {
      Table table = visits.get(i);
      Exchange exchange = table.exchange;
      if (exchange.name().isEmpty()) {
        addQueue(queues, vhost, message.routingKey());
        message.otherKeys().forEach(key -> addQueue(queues, vhost, key));
        queues.removeIf(queue -> queue.type() == QueueType.DELAY);
        continue;
      } else if (exchange.type().equals(Exchange.DELAYED) && delayMs(message) > 0) {

        addQueue(queues, vhost, Queue.delayName(exchange.name()));
        continue;
      }
      matches.clear();
      table.matcher.match(message.routingKey(), message, matches);
      if (!(table.matcher instanceof BindingMatcher.Scanning)) {
        message.otherKeys().forEach(key -> table.matcher.match(key, message, matches));
      }
      String alternate = table.alternate;
      if (matches.isEmpty() && alternate != null) {
        matches.add(new Binding(vhost, exchange.name(), alternate, false, "", FieldTable.EMPTY));
      }
      for (Binding binding : matches) {
        Table next = binding.toQueue() ? null : table(vhost, binding.destination());
        if (binding.toQueue() && binding.destination().isEmpty()) {
          SharedBindings group = table.groups.get(binding);
          if (group != null) {
            groups = groups == null ? new ArrayList<>(1) : groups;
            groups.add(group);
          }
        } else if (binding.toQueue()) {
          addQueue(queues, vhost, binding.destination());
        } else if (next != null) {
          // Bindings and alternate exchanges may form a cycle, so each exchange is visited once.
          visited = visited == null ? new HashSet<>(visits) : visited;
          if (visited.add(next)) {
            visits.add(next);
          }
        }
      }
    }
    if (queues.size() > 1) {
      Set<String> names = new HashSet<>(2 * queues.size());
      queues.removeIf(queue -> !names.add(queue.name()));
    }
    if (groups != null) {
      choose(groups, message, shares == null ? share -> queues.add(share.queue) : shares::add);
    }
    first.publishedIn.increment();
    first.publishedOut.add(queues.size() + (shares == null ? 0 : shares.size()));
    return queues;
  }

  private static void choose(List<SharedBindings> groups, Message message, Consumer<Share> chosen) {
    Map<String, Integer> copies = groups.size() > MAX_COPIES ? new HashMap<>() : null;
    for (SharedBindings group : groups) {
      Queue queue = group.choose(message.publishId());
      if (queue != null
          && (copies == null || copies.merge(queue.name(), 1, Integer::sum) <= MAX_COPIES)) {
        chosen.accept(new Share(group.group, queue));
      }
    }
  }

  private void addQueue(List<Queue> queues, String vhost, String name) {
    Queue queue = definitions.queue(vhost, name);
    if (queue != null) {
      queues.add(queue);
    }
  }

  /** Returns the header {@code x-delay}, or 0 if it is absent or invalid. */
  public static long delayMs(Message message) {
    FieldValue header = message.headers().get("x-delay");
    if (header == null) {
      return 0;
    }
    String text = String.valueOf(header.asString());
    long delayMs =
        header.value() instanceof Number number
            ? number.longValue()
            : text.matches("\\d{1,12}") ? Long.parseLong(text) : 0;
    return delayMs <= Arguments.MAX_TTL_MS ? delayMs : 0;
  }
}
