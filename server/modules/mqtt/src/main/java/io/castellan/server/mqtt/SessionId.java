package io.castellan.server.mqtt;

import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueSettings;
import java.util.List;
import java.util.stream.Stream;

/** A client id in a vhost, and the names of what its session consists of. */
record SessionId(String vhost, String clientId) {
  static final String TABLE = "mqtt-session";

  Definition.Key key() {
    return ClientState.key(vhost, TABLE, clientId);
  }

  /** Returns the queue for subscriptions with a QoS. Those with 2 share that for 1. */
  String queueName(int qos) {
    return QueueSettings.SESSION_PREFIX + clientId + (qos == 0 ? "qos0" : "qos1");
  }

  List<Queue> queues(Definitions definitions) {
    return Stream.of(0, 1)
        .flatMap(qos -> Stream.ofNullable(definitions.queue(vhost, queueName(qos))))
        .toList();
  }
}
