package io.castellan.server.amqp.routing;

import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.message.Message;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The bindings of one exchange, indexed for its type. One thread changes it while others match. */
interface BindingMatcher {
  void add(Binding binding);

  void remove(Binding binding);

  /** Adds the bindings that match one of a message's routing keys. */
  void match(String key, Message message, Collection<Binding> matches);

  static BindingMatcher of(Exchange exchange) {
    return switch (exchange.routingType()) {
      case "direct" -> new Direct();
      case "topic" -> new TopicMatcher();
      case "headers" -> new Headers();
      case Exchange.HASH -> new Hash(exchange.arguments());
      default -> new Fanout();
    };
  }

  final class Direct implements BindingMatcher {
    private final Map<String, Set<Binding>> byKey = new ConcurrentHashMap<>();

    @Override
    public void add(Binding binding) {
      byKey
          .computeIfAbsent(binding.routingKey(), key -> ConcurrentHashMap.newKeySet(1))
          .add(binding);
    }

    @Override
    public void remove(Binding binding) {
      byKey.computeIfPresent(
          binding.routingKey(), (key, set) -> set.remove(binding) && set.isEmpty() ? null : set);
    }

    @Override
    public void match(String key, Message message, Collection<Binding> matches) {
      byKey.getOrDefault(key, Set.of()).forEach(matches::add);
    }
  }

  /** A type that looks at every binding, and not at the keys in CC and BCC. */
  abstract class Scanning implements BindingMatcher {
    final Set<Binding> bindings = ConcurrentHashMap.newKeySet(1);

    @Override
    public void add(Binding binding) {
      bindings.add(binding);
    }

    @Override
    public void remove(Binding binding) {
      bindings.remove(binding);
    }
  }

  final class Fanout extends Scanning {
    @Override
    public void match(String key, Message message, Collection<Binding> matches) {
      bindings.forEach(matches::add);
    }
  }

  final class Headers extends Scanning {
    @Override
    public void match(String key, Message message, Collection<Binding> matches) {
      FieldTable headers = message.headers();
      for (Binding binding : bindings) {
        if (matches(binding.arguments(), headers)) {
          matches.add(binding);
        }
      }
    }

    private static boolean matches(FieldTable pattern, FieldTable headers) {
      FieldValue match = pattern.get("x-match");
      String mode = match == null ? "all" : String.valueOf(match.asString());
      boolean any = mode.startsWith("any");
      for (var wanted : pattern.entries().entrySet()) {
        String name = wanted.getKey();
        if (name.equals("x-match") || (name.startsWith("x-") && !mode.endsWith("-with-x"))) {
          continue;
        }
        FieldValue header = headers.get(name);
        // A void in the binding only asks for the header to be present.
        boolean equal =
            header != null
                && (wanted.getValue().type() == 'V' || wanted.getValue().sameValue(header));
        if (equal == any) {
          return any;
        }
      }
      return !any;
    }
  }

  /**
   * Weighted rendezvous hashing. It needs no ring, so all nodes agree whatever the order in which
   * they learnt the bindings, and a change moves only the keys of that binding.
   */
  final class Hash extends Scanning {
    private final @Nullable FieldValue header;
    private final @Nullable FieldValue property;

    Hash(FieldTable arguments) {
      header = arguments.get("hash-header");
      property = arguments.get("hash-property");
    }

    @Override
    public void match(String key, Message message, Collection<Binding> matches) {
      long hash = mix(hashed(message).hashCode());
      Binding best = null;
      double bestScore = -1;
      for (Binding binding : bindings) {
        double uniform = ((mix(hash + binding.destination().hashCode()) >>> 12) + 0.5) / (1L << 52);
        // StrictMath gives the same result on every node, which Math does not promise.
        double score = Integer.parseInt(binding.routingKey()) / -StrictMath.log(uniform);
        if (score > bestScore) {
          best = binding;
          bestScore = score;
        }
      }
      if (best != null) {
        matches.add(best);
      }
    }

    private String hashed(Message message) {
      if (header != null) {
        FieldValue value = message.headers().get(String.valueOf(header.asString()));
        return value == null ? "" : text(value);
      } else if (property == null) {
        return message.routingKey();
      }
      BasicProperties properties = message.parseProperties();
      return switch (String.valueOf(property.asString())) {
        case "correlation_id" -> String.valueOf(properties.correlationId());
        case "timestamp" -> String.valueOf(properties.timestamp());
        default -> String.valueOf(properties.messageId());
      };
    }

    /**
     * Invariant: a value has the same text on every node and in later releases, or its key moves.
     */
    private static String text(FieldValue value) {
      if (value.value() instanceof byte[] bytes) {
        // Some clients send as bytes what others send as a string.
        return text(FieldValue.string(bytes));
      } else if (value.asString() != null || value.asLong() != null) {
        return value.asString() + "/" + value.asLong();
      }
      // Unlike toString, this ignores a table's order, and is the same for a float on every JDK.
      return Integer.toString(value.hashCode());
    }

    private static long mix(long value) {
      return new java.util.SplittableRandom(value).nextLong();
    }
  }
}
