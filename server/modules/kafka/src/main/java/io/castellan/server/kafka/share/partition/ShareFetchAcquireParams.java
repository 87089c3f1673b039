package io.castellan.server.kafka.share.partition;

/**
 * The parameters of a member's request to acquire records.
 *
 * @param maxRecords the maximum number of records to acquire
 * @param batchSize the preferred number of records per acquired range
 * @param strictRecordLimit whether the record limit is strict; otherwise the last log batch is
 *     acquired whole (KIP-1206)
 */
public record ShareFetchAcquireParams(
    String memberId, int maxRecords, int batchSize, boolean strictRecordLimit) {}
