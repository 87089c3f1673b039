package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists transactions.
 *
 * <p>API key 66, versions 0 to 2, flexible since version 0. Sent by admin clients.
 */
public final class ListTransactions {

  private ListTransactions() {}

  /**
   * The ListTransactions request.
   *
   * @param stateFilters the states to list, or empty for all
   * @param producerIdFilters the producers to list, or empty for all
   * @param durationFilter lists only transactions that have run longer than this many milliseconds;
   *     negative for all
   * @param transactionalIdPattern list only ids that match this regular expression, or null for all
   */
  @Api(ApiKey.LIST_TRANSACTIONS)
  public record Request(
      List<String> stateFilters,
      List<Long> producerIdFilters,
      @Since(1) @Default("-1") long durationFilter,
      @Since(2) @Default("null") @Nullable String transactionalIdPattern) {}

  /**
   * The ListTransactions response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param unknownStateFilters the requested states that the broker does not recognize
   * @param transactionStates one entry per transaction
   */
  @Api(ApiKey.LIST_TRANSACTIONS)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      List<String> unknownStateFilters,
      List<TransactionState> transactionStates) {

    /**
     * The state of one transactional id.
     *
     * @param producerId the producer id, or -1
     * @param transactionState the name of the transaction's state
     */
    public record TransactionState(
        String transactionalId, long producerId, String transactionState) {}
  }
}
