package io.castellan.server.console.brokers;

import io.castellan.server.balance.BalanceState;
import io.castellan.server.balance.core.PlanException;
import io.castellan.server.console.web.RouteHandler;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.ops.client.KafkaClusterClient;

/** Lets the console's routes call the package {@code balance}. */
final class BalanceCalls {
  private BalanceCalls() {}

  /** Returns a handler that reports a plan that cannot be made or run as a conflict. */
  static <I, O> RouteHandler<I, O> translated(RouteHandler<I, O> handler) {
    return (session, input) -> {
      try {
        return handler.handle(session, input);
      } catch (PlanException e) {
        throw OperationException.conflict(e.getMessage());
      }
    };
  }

  /** Returns {@link BalanceState#UNKNOWN} for a user who may not read the brokers' config. */
  static BalanceState state(KafkaClusterClient kafka) {
    try {
      return BalanceState.fetch(kafka.cluster());
    } catch (ClusterException e) {
      if (e.isDenial()) {
        return BalanceState.UNKNOWN;
      }
      throw e;
    }
  }
}
