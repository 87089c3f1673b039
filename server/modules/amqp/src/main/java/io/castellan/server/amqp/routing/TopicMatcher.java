package io.castellan.server.amqp.routing;

import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.message.Message;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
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

    boolean isEmpty() {
      return bindings.isEmpty() && children.isEmpty();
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
    // A loop, because an MQTT filter can have more levels than the stack.
    String[] words = words(binding.routingKey());
    List<Node> path = new ArrayList<>(List.of(root));
    for (String word : words) {
      Node child = path.get(path.size() - 1).children.get(word);
      if (child == null) {
        return;
      }
      path.add(child);
    }
    path.get(words.length).bindings.remove(binding);
    for (int depth = words.length; depth > 0 && path.get(depth).isEmpty(); depth--) {
      path.get(depth - 1).children.remove(words[depth - 1]);
    }
  }

  @Override
  public void match(String key, Message message, Collection<Binding> matches) {
    // A node for # stays reached, and any other has one way in. So only the former need a set.
    Set<Node> repeating = new HashSet<>();
    List<Node> reached = new ArrayList<>();
    List<Node> next = new ArrayList<>();
    enter(root, reached, repeating);
    for (int start = key.isEmpty() ? 1 : 0; start <= key.length() && !reached.isEmpty(); ) {
      int dot = key.indexOf('.', start);
      String word = key.substring(start, dot < 0 ? key.length() : dot);
      start += word.length() + 1;
      boolean plain = !word.equals("*") && !word.equals("#");
      for (int i = 0; i < reached.size(); i++) {
        Node node = reached.get(i);
        if (node.repeats) {
          next.add(node);
        }
        enter(plain ? node.children.get(word) : null, next, repeating);
        enter(node.children.get("*"), next, repeating);
      }
      List<Node> spare = reached;
      reached = next;
      next = spare;
      next.clear();
    }
    reached.forEach(node -> node.bindings.forEach(matches::add));
  }

  private static void enter(@Nullable Node node, List<Node> reached, Set<Node> repeating) {
    while (node != null && (!node.repeats || repeating.add(node))) {
      reached.add(node);
      node = node.children.get("#");
    }
  }

  private static String[] words(String key) {
    return key.isEmpty() ? new String[0] : key.split("\\.", -1);
  }
}
