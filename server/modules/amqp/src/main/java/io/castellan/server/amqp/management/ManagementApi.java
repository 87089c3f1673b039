package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ADMIN;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.server.amqp.broker.AmqpBroker;

/** Assembles the routes. Thread-safe. */
final class ManagementApi {
  private final ManagementRoutes routes;

  ManagementApi(
      AmqpBroker broker, NodeReporter reporter, ClusterQuery survey, StatHistory history) {
    routes = new ManagementRoutes(broker.definitions());
    new NodeRoutes(broker, survey, history).addTo(routes);
    new ParameterRoutes(broker).addTo(routes);
    new HealthRoutes(broker, reporter).addTo(routes);
    new VhostRoutes(broker, survey, history).addTo(routes);
    new UserRoutes(broker).addTo(routes);
    new PolicyRoutes(broker).addTo(routes);
    new ShovelRoutes(broker, survey).addTo(routes);
    new ExchangeRoutes(broker, survey, history).addTo(routes);
    new QueueRoutes(broker, survey, history).addTo(routes);
    new ReplicaRoutes(broker).addTo(routes);
    new RetainedRoutes(broker).addTo(routes);
    new BindingRoutes(broker).addTo(routes);
    new AmqpMessageRoutes(broker, reporter).addTo(routes);
    new ConnectionRoutes(broker, survey, history).addTo(routes);
    routes.add(
        "GET definitions definitions/{vhost} all-configuration",
        ADMIN,
        request -> DefinitionExporter.export(broker, request));
    routes.add(
        "POST definitions definitions/{vhost} all-configuration",
        ADMIN,
        request -> DefinitionImporter.post(broker, request));
  }

  /** Serves a request. It blocks. */
  ManagementResponse serve(ManagementRequest request) {
    try {
      return routes.serve(request);
    } catch (ApiException refusal) {
      return ManagementResponse.of(refusal);
    } catch (AmqpException refusal) {
      return ManagementResponse.of(ApiException.of(refusal));
    }
  }
}
