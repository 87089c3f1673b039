package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ListTransactions;
import io.castellan.kafka.protocol.message.ListTransactions.Response.TransactionState;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.admin.ClientPattern;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.txn.Transaction;
import io.castellan.server.kafka.txn.TxnShard;
import io.castellan.server.kafka.txn.TxnState;
import io.castellan.server.net.SlowTasks;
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
    implements Handler<ListTransactions.Request, ListTransactions.Response> {
  private final KeyedShards<TxnShard> transactions;

  public ListTransactionsHandler(KeyedShards<TxnShard> transactions) {
    this.transactions = transactions;
  }

  @Override
  public void handle(
      RequestContext context,
      ListTransactions.Request request,
      Answer<ListTransactions.Response> answer) {
    List<String> unknown =
        request.stateFilters().stream().filter(name -> TxnState.ofText(name) == null).toList();
    String regex = Objects.requireNonNullElse(request.transactionalIdPattern(), "");
    ClientPattern pattern = regex.isEmpty() ? null : ClientPattern.compile(regex);
    if (pattern == null && !regex.isEmpty()) {
      answer.send(failed(ErrorCode.INVALID_REGULAR_EXPRESSION, List.of()));
      return;
    }
    Predicate<Transaction> filter = filter(request);
    // The shards add to the list one after another, each on its own lane, so there is no concurrent
    // access.
    List<TransactionState> listed = new ArrayList<>();
    transactions.forEach(
        (shard, nowMs, out) -> {
          for (Transaction transaction : shard.transactions()) {
            if (filter.test(transaction)
                && (request.durationFilter() < 0
                    || nowMs - transaction.startMs() > request.durationFilter())
                && context.sees(ResourceType.TRANSACTIONAL_ID, transaction.id())) {
              listed.add(
                  new TransactionState(
                      transaction.id(), transaction.producerId(), transaction.state().text()));
            }
          }
        },
        error -> {
          if (error != ErrorCode.NONE) {
            answer.send(failed(error, unknown));
          } else if (pattern == null) {
            answer.send(found(unknown, listed));
          } else {
            // Match on a background thread, because a slow expression would block the coordinator
            // lanes.
            new PatternSearch<>(SlowTasks.executor(), pattern, TransactionState::transactionalId)
                .search(
                    listed,
                    matching -> answer.send(found(unknown, matching)),
                    () -> answer.send(failed(ErrorCode.INVALID_REGULAR_EXPRESSION, unknown)));
          }
        });
  }

  private static ListTransactions.Response found(
      List<String> unknown, List<TransactionState> transactions) {
    return new ListTransactions.Response(0, ErrorCode.NONE.code(), unknown, transactions);
  }

  private static ListTransactions.Response failed(ErrorCode error, List<String> unknown) {
    return new ListTransactions.Response(0, error.code(), unknown, List.of());
  }

  private static Predicate<Transaction> filter(ListTransactions.Request request) {
    Set<String> states = new HashSet<>(request.stateFilters());
    Set<Long> producerIds = new HashSet<>(request.producerIdFilters());
    return transaction ->
        (states.isEmpty() || states.contains(transaction.state().text()))
            && (producerIds.isEmpty() || producerIds.contains(transaction.producerId()));
  }
}
