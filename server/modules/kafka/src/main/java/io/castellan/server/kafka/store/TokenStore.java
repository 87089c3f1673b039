package io.castellan.server.kafka.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.security.DelegationToken;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The cluster's delegation tokens. Thread-safe; callbacks run on the controller lane. */
public interface TokenStore {
  /**
   * Loads the tokens and starts tracking changes. The future completes when all tokens are loaded.
   */
  CompletableFuture<Void> loadAndWatch();

  /** Returns the currently known tokens by ID; none before {@link #loadAndWatch}. */
  Map<String, DelegationToken> tokens();

  /**
   * Creates or updates a token and notifies all brokers.
   *
   * @param isNew false for an update, which fails if the token has been removed meanwhile
   * @param done receives {@code NONE} or the error
   */
  void put(DelegationToken token, boolean isNew, Consumer<ErrorCode> done);

  /**
   * Deletes a token and notifies all brokers.
   *
   * @param done receives {@code NONE} or the error
   */
  void remove(String id, Consumer<ErrorCode> done);
}
