package io.castellan.server.mqtt;

import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A session's subscriptions with their bindings, indexed for its deliveries. */
final class SubscriptionSet {
  private record Bound(MqttSubscription subscription, List<Binding> bindings) {}

  private final Map<String, Bound> byName = new HashMap<>(2);

  private final FilterIndex index = new FilterIndex();

  /** Reads a session's bindings. */
  SubscriptionSet(SessionId id, Definitions definitions, MqttFrontEnd front) {
    for (int qos = 0; qos <= 1; qos++) {
      for (Binding binding : definitions.bindingsTo(Queue.key(id.vhost(), id.queueName(qos)))) {
        if (binding.source().equals(front.config.exchange())) {
          add(MqttSubscription.of(binding, qos, front.topics), List.of(binding));
        }
      }
    }
  }

  /** Puts a subscription's options in force, and adds to the bindings of its name. */
  void add(MqttSubscription subscription, List<Binding> more) {
    put(
        subscription,
        Stream.concat(bindings(subscription.name()).stream(), more.stream()).distinct().toList());
  }

  void put(MqttSubscription subscription, List<Binding> bindings) {
    byName.put(subscription.name(), new Bound(subscription, bindings));
    index.put(subscription);
  }

  Stream<MqttSubscription> all() {
    return byName.values().stream().map(Bound::subscription);
  }

  void remove(String name) {
    Bound removed = byName.remove(name);
    if (removed != null) {
      index.remove(removed.subscription);
    }
  }

  List<Binding> bindings(String name) {
    Bound bound = byName.get(name);
    return bound == null ? List.of() : bound.bindings;
  }

  /** Returns the subscriptions of one of the two queues that match a topic. */
  List<MqttSubscription> matching(String topic, int queueQos) {
    List<MqttSubscription> found = index.candidates(topic);
    found.removeIf(
        each -> each.queueQos() != queueQos || !MqttTopics.matches(each.filter(), topic));
    return found;
  }

  /** Returns whether No Local keeps the session's own message out of one of the two queues. */
  boolean skipsOwn(String topic, int queueQos) {
    List<MqttSubscription> own = matching(topic, queueQos);
    own.removeIf(MqttSubscription::isShared);
    return !own.isEmpty() && own.stream().allMatch(MqttSubscription::noLocal);
  }

  /** Returns those whose bindings get a topic, whether or not they match it. */
  List<MqttSubscription> routing(String topic, int queueQos) {
    List<MqttSubscription> found = index.candidates(topic);
    found.removeIf(
        each -> each.queueQos() != queueQos || !MqttTopics.isRouted(each.filter(), topic));
    return found;
  }
}
