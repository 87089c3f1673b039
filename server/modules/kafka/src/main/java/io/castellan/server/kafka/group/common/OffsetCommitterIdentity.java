package io.castellan.server.kafka.group.common;

import org.jspecify.annotations.Nullable;

/**
 * Identifies the client that commits offsets.
 *
 * @param memberId empty if the client is not a group member
 * @param generation the classic generation id or the member epoch; negative if the client is not a
 *     group member
 * @param inTransaction whether the commit is transactional
 * @param supportsEpochErrors whether the request version supports member epoch errors (OffsetCommit
 *     9, KIP-848; TxnOffsetCommit 6, KIP-1319)
 */
public record OffsetCommitterIdentity(
    String memberId,
    @Nullable String instanceId,
    int generation,
    boolean inTransaction,
    boolean supportsEpochErrors) {}
