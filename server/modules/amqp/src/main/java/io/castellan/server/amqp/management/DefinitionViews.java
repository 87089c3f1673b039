package io.castellan.server.amqp.management;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Limit;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.Policy;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicPermission;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.shovel.Shovels;
import io.castellan.server.json.JsonMappers;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Definitions as JSON, with the fields that the routes and a definitions file share. */
final class DefinitionViews {
  static final String LIMITS = "vhost-limits";
  static final String OPERATOR_POLICY = "operator_policy";
  static final String CLUSTER_NAME = "cluster_name";

  private DefinitionViews() {}

  static ObjectNode vhost(AmqpBroker broker, Vhost vhost) {
    String type =
        vhost.defaultQueueType().isEmpty()
            ? broker.config().defaultQueueType()
            : vhost.defaultQueueType();
    ObjectNode metadata =
        ManagementJson.object(
            "description", vhost.description(), "tags", vhost.tags(), "default_queue_type", type);
    if (vhost.deletionProtected()) {
      metadata.put("protected_from_deletion", true);
    }
    return ManagementJson.object(
        "name",
        vhost.name(),
        "description",
        vhost.description(),
        "tags",
        vhost.tags(),
        "metadata",
        metadata);
  }

  static ObjectNode user(Definitions definitions, User user) {
    return ManagementJson.object(
        "name",
        user.name(),
        "password_hash",
        user.passwordHash(),
        "hashing_algorithm",
        user.hashing(),
        "tags",
        user.tags(),
        "limits",
        limits(definitions, "", user.name()));
  }

  static ObjectNode limits(Definitions definitions, String vhost, String user) {
    ObjectNode limits = JsonMappers.object();
    for (String name : List.of("max-channels", "max-connections", "max-queues")) {
      if (definitions.get(Limit.key(vhost, user, name)) instanceof Limit limit) {
        limits.put(name, limit.value());
      }
    }
    return limits;
  }

  static ObjectNode permission(Permission p) {
    return ManagementJson.object(
        "user",
        p.user(),
        "vhost",
        p.vhost(),
        "configure",
        p.configure(),
        "write",
        p.write(),
        "read",
        p.read());
  }

  static ObjectNode topicPermission(TopicPermission p) {
    return ManagementJson.object(
        "user",
        p.user(),
        "vhost",
        p.vhost(),
        "exchange",
        p.exchange(),
        "write",
        p.write(),
        "read",
        p.read());
  }

  static ObjectNode policy(Policy p) {
    return ManagementJson.object(
        "vhost",
        p.vhost(),
        "name",
        p.name(),
        "pattern",
        p.pattern(),
        "apply-to",
        p.applyTo(),
        "definition",
        p.definition(),
        "priority",
        p.priority());
  }

  /**
   * Returns the shovels of some vhosts, and the limits and operator policies, which RabbitMQ lists
   * as parameters too.
   */
  static Stream<ObjectNode> parameters(
      Definitions definitions, Predicate<String> scope, ManagementUser caller) {
    Stream<ObjectNode> limits =
        definitions
            .all(Limit.class)
            .map(Limit::vhost)
            .filter(vhost -> !vhost.isEmpty() && scope.test(vhost))
            .distinct()
            .sorted()
            .map(vhost -> parameter(vhost, LIMITS, "limits", limits(definitions, vhost, "")));
    Stream<ObjectNode> policies =
        Listing.sorted(
                definitions
                    .all(Policy.class)
                    .filter(policy -> policy.operator() && scope.test(policy.vhost())))
            .stream()
            .map(policy ->
                parameter(
                    policy.vhost(),
                    OPERATOR_POLICY,
                    policy.name(),
                    policy(policy).remove(List.of("vhost", "name"))));
    Stream<ObjectNode> shovels =
        Listing.sorted(
                definitions
                    .all(Parameter.class)
                    .filter(p -> p.component().equals(Shovels.COMPONENT) && scope.test(p.vhost())))
            .stream()
            .map(shovel -> shovel(shovel, caller));
    return Stream.concat(Stream.concat(limits, policies), shovels);
  }

  static ObjectNode shovel(Parameter shovel, ManagementUser caller) {
    return parameter(
        shovel.vhost(), shovel.component(), shovel.name(), ShovelParameters.value(shovel, caller));
  }

  private static ObjectNode parameter(
      String vhost, String component, String name, ObjectNode value) {
    return ManagementJson.object(
        "value", value, "vhost", vhost, "component", component, "name", name);
  }

  static Stream<ObjectNode> globalParameters(AmqpBroker broker) {
    Map<String, JsonNode> all =
        new TreeMap<>(Map.of(CLUSTER_NAME, ManagementJson.of(broker.clusterName())));
    broker
        .definitions()
        .all(Parameter.class)
        .filter(parameter -> parameter.vhost().isEmpty())
        .filter(parameter -> !parameter.name().equals(BootDefinitions.HASH))
        .forEach(
            parameter -> all.put(parameter.name(), ManagementJson.parseStored(parameter.json())));
    return all.entrySet().stream()
        .map(parameter ->
            ManagementJson.object("name", parameter.getKey(), "value", parameter.getValue()));
  }

  static ObjectNode exchange(Exchange x) {
    return ManagementJson.object(
        "name",
        x.name(),
        "vhost",
        x.vhost(),
        "type",
        x.type(),
        "durable",
        x.durable(),
        "auto_delete",
        x.autoDelete(),
        "internal",
        x.internal(),
        "arguments",
        x.arguments());
  }

  static ObjectNode queue(Queue queue) {
    FieldTable arguments =
        queue.arguments().with("x-queue-type", FieldValue.of(queue.type().label()));
    return ManagementJson.object(
        "name",
        queue.name(),
        "vhost",
        queue.vhost(),
        "durable",
        queue.durable(),
        "auto_delete",
        queue.autoDelete(),
        "arguments",
        arguments);
  }

  static ObjectNode binding(Binding b) {
    return ManagementJson.object(
        "source",
        b.source(),
        "vhost",
        b.vhost(),
        "destination",
        b.destination(),
        "destination_type",
        b.toQueue() ? "queue" : "exchange",
        "routing_key",
        b.routingKey(),
        "arguments",
        b.arguments());
  }
}
