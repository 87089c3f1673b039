package io.castellan.server.kafka.handler.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ListTransactions;
import io.castellan.kafka.protocol.message.ListTransactions.Response.TransactionState;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.handler.TimeSlicedRegexFilter;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.txn.core.KafkaTransactionState;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
import io.castellan.server.kafka.txn.core.TransactionMetadata;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.castellan.server.regex.CostLimitedRegex;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Handles ListTransactions: lists the transactional IDs that this broker coordinates (KIP-664).
 *
 * <p>Versions 0 to 2. The result can be filtered by state and producer ID, from version 1 by
 * duration (KIP-994), and from version 2 by a regular expression on the transactional ID
 * (KIP-1152).
 */
public final class ListTransactionsHandler
    implements KafkaApiHandler<ListTransactions.Request, ListTransactions.Response> {
  private final CoordinatorRouter<TransactionCoordinatorShard> transactions;

  public ListTransactionsHandler(CoordinatorRouter<TransactionCoordinatorShard> transactions) {
    this.transactions = transactions;
  }

  @Override
  public void handle(
      RequestContext context,
      ListTransactions.Request request,
      KafkaRequestResponder<ListTransactions.Response> responder) {
    List<String> unknownStates =
        request.stateFilters().stream()
            .filter(name -> KafkaTransactionState.ofText(name) == null)
            .toList();
    String regex = Objects.requireNonNullElse(request.transactionalIdPattern(), "");
    CostLimitedRegex pattern = regex.isEmpty() ? null : CostLimitedRegex.compile(regex);
    if (pattern == null && !regex.isEmpty()) {
      responder.send(errorResponse(ErrorCode.INVALID_REGULAR_EXPRESSION, List.of()));
      return;
    }
    Predicate<TransactionMetadata> filter = filter(request);
    // The transaction coordinator shards are visited one at a time, so the list is never accessed
    // concurrently, although each shard runs on its own lane.
    List<TransactionState> listed = new ArrayList<>();
    transactions.forEach(
        (shard, nowMs, out) -> {
          for (TransactionMetadata transaction : shard.transactions()) {
            if (filter.test(transaction)
                && (request.durationFilter() < 0
                    || nowMs - transaction.startMs() > request.durationFilter())
                && context.canDescribe(ResourceType.TRANSACTIONAL_ID, transaction.id())) {
              listed.add(
                  new TransactionState(
                      transaction.id(), transaction.producerId(), transaction.state().text()));
            }
          }
        },
        error -> {
          if (error != ErrorCode.NONE) {
            responder.send(errorResponse(error, unknownStates));
          } else if (pattern == null) {
            responder.send(successResponse(unknownStates, listed));
          } else {
            // Match the transactional IDs against the regular expression on a background thread,
            // because a slow match would block the coordinator lanes.
            new TimeSlicedRegexFilter<>(
                    BlockingTaskThreadPools.cpu(), pattern, TransactionState::transactionalId)
                .search(
                    listed,
                    matching -> responder.send(successResponse(unknownStates, matching)),
                    () ->
                        responder.send(
                            errorResponse(ErrorCode.INVALID_REGULAR_EXPRESSION, unknownStates)));
          }
        });
  }

  private static ListTransactions.Response successResponse(
      List<String> unknownStates, List<TransactionState> transactions) {
    return new ListTransactions.Response(0, ErrorCode.NONE.code(), unknownStates, transactions);
  }

  private static ListTransactions.Response errorResponse(
      ErrorCode error, List<String> unknownStates) {
    return new ListTransactions.Response(0, error.code(), unknownStates, List.of());
  }

  private static Predicate<TransactionMetadata> filter(ListTransactions.Request request) {
    Set<String> states = new HashSet<>(request.stateFilters());
    Set<Long> producerIds = new HashSet<>(request.producerIdFilters());
    return transaction ->
        (states.isEmpty() || states.contains(transaction.state().text()))
            && (producerIds.isEmpty() || producerIds.contains(transaction.producerId()));
  }
}
