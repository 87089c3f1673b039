package io.castellan.server.amqp.routing;

import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.message.Message;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A trie of binding keys. A match follows all branches at once, word by word, so that a key with
 * many {@code #} costs no more than the trie has nodes.
 */
final class TopicMatcher implements BindingMatcher {
  private static final class Node {
    final boolean repeats;
    final Map<String, Node> children = new ConcurrentHashMap<>(1);
    final Set<Binding> bindings = ConcurrentHashMap.newKeySet(1);

    Node(String word) {
      repeats = word.equals("#");
    }
  }

  private final Node root = new Node("");

  @Override
  public void add(Binding binding) {
    Node node = root;
    for (String word : words(binding.routingKey())) {
      node = node.children.computeIfAbsent(word, Node::new);
    }
    node.bindings.add(binding);
  }

  @Override
  public void remove(Binding binding) {
    remove(root, words(binding.routingKey()), 0, binding);
  }

  /** Returns the node, or null if nothing is left in it. */
  private static @Nullable Node remove(Node node, String[] words, int depth, Binding binding) {
    if (depth == words.length) {
      node.bindings.remove(binding);
    } else {
      node.children.computeIfPresent(
          words[depth], (word, child) -> remove(child, words, depth + 1, binding));
    }
    return node.bindings.isEmpty() && node.children.isEmpty() ? null : node;
  }

  @Override
  public void match(String key, Message message, Collection<Binding> matches) {
    Set<Node> reached = new HashSet<>();
    enter(root, reached);
    for (String word : words(key)) {
      Set<Node> next = new HashSet<>();
      for (Node node : reached) {
        enter(node.repeats ? node : null, next);
        enter(node.children.get(word), next);
        enter(node.children.get("*"), next);
      }
      reached = next;
    }
    reached.forEach(node -> node.bindings.forEach(matches::add));
  }

  private static void enter(@Nullable Node node, Set<Node> reached) {
    while (node != null && reached.add(node)) {
      node = node.children.get("#");
    }
  }

  private static String[] words(String key) {
    return key.isEmpty() ? new String[0] : key.split("\\.", -1);
  }
}
