package io.castellan.server.amqp.management;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import java.util.List;

/** Changes definitions for a route, and waits. */
final class DefinitionWriter {
  private DefinitionWriter() {}

  static ManagementResponse put(AmqpBroker broker, Definition definition) {
    boolean created = broker.definitions().get(definition.key()) == null;
    BlockingWait.result(broker.catalog().submit(new Change.Put(definition)));
    return ManagementResponse.put(created);
  }

  /** Deletes a definition, or throws 404. */
  static ManagementResponse delete(AmqpBroker broker, Definition.Key key) {
    ApiException.found(broker.definitions().get(key));
    return deleteAll(broker, List.of(key));
  }

  static ManagementResponse deleteAll(AmqpBroker broker, List<Definition.Key> keys) {
    keys.stream()
        .map(key -> broker.catalog().submit(new Change.Delete(key)))
        .toList()
        .forEach(BlockingWait::result);
    return ManagementResponse.noContent();
  }
}
