package io.castellan.server.mqtt;

import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A subscription, which is stored as its bindings.
 *
 * @param name as the client wrote it, so with {@code $share/GROUP/} before a shared one's filter
 * @param id its subscription identifier, or 0
 */
record MqttSubscription(
    String name,
    String filter,
    int qos,
    boolean noLocal,
    boolean retainAsPublished,
    int retainHandling,
    int id) {
  private static final String SHARE = "$share/";
  private static final String OPTIONS = "x-mqtt-subscription-opts";

  /** The name, where the binding's key does not tell it. */
  private static final String NAME = "x-mqtt-filter";

  /** As in Mosquitto, a bridge gets no message of its own, and gets the retain flags. */
  static MqttSubscription of(MqttTopicSubscription wanted, int id, boolean bridge) {
    MqttSubscriptionOption option = wanted.option();
    String name = wanted.topicFilter();
    if (option.isNoLocal() && name.startsWith(SHARE)) {
      throw ReasonCode.PROTOCOL_ERROR.because("a shared subscription cannot have No Local");
    }
    return new MqttSubscription(
        name,
        checkedFilter(name),
        option.qos().value(),
        bridge || option.isNoLocal(),
        bridge || option.isRetainAsPublished(),
        option.retainHandling().value(),
        id);
  }

  /** Reads a binding of the queue for a QoS. An operator may have made it. */
  static MqttSubscription of(Binding binding, int queueQos, MqttTopics topics) {
    String name =
        requireNonNullElse(
            get(binding.arguments(), NAME).asString(), topics.filter(binding.routingKey()));
    FieldTable options =
        requireNonNullElse(get(binding.arguments(), OPTIONS).asTable(), FieldTable.EMPTY);
    return new MqttSubscription(
        name,
        filter(name),
        queueQos == 1 && number(options, "qos") == 2 ? 2 : queueQos,
        get(options, "no-local").equals(FieldValue.of(true)),
        get(options, "retain-as-published").equals(FieldValue.of(true)),
        number(options, "retain-handling"),
        number(options, "id"));
  }

  static String checkedFilter(String name) {
    String filter = filter(name);
    if (!MqttTopics.isFilter(filter)
        || (name.startsWith(SHARE) && !name.matches("(?s).share/[^/+#]+/.+"))) {
      throw ReasonCode.MALFORMED.because("the topic filter '" + name + "' is invalid");
    }
    return filter;
  }

  private static String filter(String name) {
    return name.startsWith(SHARE) ? name.substring(name.indexOf('/', SHARE.length()) + 1) : name;
  }

  private static FieldValue get(FieldTable table, String key) {
    return requireNonNullElse(table.get(key), FieldValue.VOID);
  }

  private static int number(FieldTable table, String key) {
    return requireNonNullElse(get(table, key).asLong(), 0L).intValue() & 0xfff_ffff;
  }

  boolean isShared() {
    return name.startsWith(SHARE);
  }

  /** Returns 0 or 1, the QoS in the name of its queue. */
  int queueQos() {
    return Math.min(1, qos);
  }

  /** Returns its bindings, which have RabbitMQ's arguments. */
  List<Binding> bindings(
      SessionId session, String exchange, MqttTopics topics, boolean withOptions) {
    String key = topics.key(filter);
    Map<String, FieldValue> arguments = new TreeMap<>();
    if (withOptions || qos == 2) {
      Map<String, FieldValue> options = new TreeMap<>();
      options.put("qos", new FieldValue('B', qos));
      options.put("no-local", FieldValue.of(noLocal));
      options.put("retain-as-published", FieldValue.of(retainAsPublished));
      options.put("retain-handling", new FieldValue('B', retainHandling));
      if (id != 0) {
        options.put("id", new FieldValue('i', id));
      }
      arguments.put(OPTIONS, FieldValue.of(FieldTable.of(options)));
      arguments.put("x-binding-key", FieldValue.of(key));
    }
    if (!topics.filter(key).equals(name)) {
      arguments.put(NAME, FieldValue.of(name));
    }
    if (isShared()) {
      arguments.put(Binding.SHARE_GROUP, FieldValue.of(name));
    }
    // With two keys, a group would choose two members.
    return (isShared()
            ? Stream.of(topics.levelKey(filter))
            : Stream.of(key, topics.levelKey(filter)))
        .distinct()
        .map(each ->
            new Binding(
                session.vhost(),
                exchange,
                session.queueName(qos),
                true,
                each,
                FieldTable.of(arguments)))
        .toList();
  }
}
