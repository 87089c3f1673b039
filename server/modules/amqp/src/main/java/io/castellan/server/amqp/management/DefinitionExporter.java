package io.castellan.server.amqp.management;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.Policy;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicPermission;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueType;
import java.util.List;
import java.util.function.UnaryOperator;

/** Writes the definitions of the cluster, or of one vhost, in RabbitMQ's format. */
final class DefinitionExporter {
  private DefinitionExporter() {}

  static ManagementResponse export(AmqpBroker broker, ManagementRequest request) {
    Definitions definitions = broker.definitions();
    String version = AmqpBroker.RABBITMQ_VERSION;
    ObjectNode head =
        ManagementJson.object(
            "rabbit_version",
            version,
            "rabbitmq_version",
            version,
            "product_name",
            NodeRoutes.PRODUCT,
            "product_version",
            NodeRoutes.VERSION);
    StreamedJson body = new StreamedJson();
    boolean single = request.has("vhost");
    if (single) {
      Vhost vhost = ApiException.found(definitions.vhost(request.vhost()));
      ManagementJson.add(
          head,
          "rabbitmq_definition_format",
          "single_virtual_host",
          "original_vhost_name",
          vhost.name(),
          "explanation",
          "Definitions of virtual host '" + vhost.name() + "'");
      body.open(
          ManagementJson.add(
              head,
              "metadata",
              DefinitionViews.vhost(broker, vhost).get("metadata"),
              "description",
              vhost.description(),
              "limits",
              DefinitionViews.limits(definitions, vhost.name(), "")));
    } else {
      String cluster = broker.clusterName();
      body.open(
              ManagementJson.add(
                  head,
                  "rabbitmq_definition_format",
                  "cluster",
                  "original_cluster_name",
                  cluster,
                  "explanation",
                  "Definitions of cluster '" + cluster + "'"))
          .field(
              "users",
              Listing.sorted(request.all(User.class)),
              user -> DefinitionViews.user(definitions, user))
          .field(
              "vhosts",
              Listing.sorted(request.all(Vhost.class)),
              vhost -> DefinitionViews.vhost(broker, vhost))
          .field(
              "permissions",
              Listing.sorted(request.all(Permission.class)),
              DefinitionViews::permission)
          .field(
              "topic_permissions",
              Listing.sorted(request.all(TopicPermission.class)),
              DefinitionViews::topicPermission)
          .field(
              "global_parameters",
              DefinitionViews.globalParameters(broker)
                  .filter(parameter -> !parameter.get("name").asText().equals(Parameter.CLUSTER_ID))
                  .toList(),
              parameter -> parameter);
    }
    UnaryOperator<ObjectNode> strip = entry -> single ? entry.remove(List.of("vhost")) : entry;
    return ManagementResponse.ok(
        body.field(
                "parameters",
                DefinitionViews.parameters(definitions, request.scope(), request.caller()).toList(),
                strip)
            .field(
                "policies",
                Listing.sorted(request.all(Policy.class).filter(policy -> !policy.operator())),
                strip.compose(DefinitionViews::policy))
            .field(
                "queues",
                broker
                    .bridge()
                    .forExport(
                        Listing.sorted(
                            request.all(Queue.class).filter(DefinitionExporter::isExported))),
                strip.compose(DefinitionViews::queue))
            .field(
                "exchanges",
                Listing.sorted(
                    request
                        .all(Exchange.class)
                        .filter(exchange -> !DefinitionImporter.isBuiltIn(exchange.name()))),
                strip.compose(DefinitionViews::exchange))
            .field(
                "bindings",
                Listing.sorted(
                    request
                        .all(Binding.class)
                        .filter(binding ->
                            !(definitions.get(binding.destinationKey()) instanceof Queue queue)
                                || isExported(queue))),
                strip.compose(DefinitionViews::binding))
            .close());
  }

  private static boolean isExported(Queue queue) {
    return !queue.isExclusive() && queue.type() != QueueType.DELAY;
  }
}
