package io.castellan.server.console.messages;

import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.records.RecordFilter;

/**
 * The options of a topic scan: which records it returns, and in which order.
 *
 * @param uncommitted whether to return the records of aborted and open transactions
 * @param limit the maximum number of records
 * @param maxFieldBytes the maximum number of bytes to copy from each key, value and list of headers
 */
record TopicScanOptions(
    boolean newestFirst,
    RecordFilter filter,
    RecordDecoder decoder,
    boolean uncommitted,
    int limit,
    int maxFieldBytes) {}
