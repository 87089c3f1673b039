package io.castellan.server.console.messages;

/**
 * What a scan returns, and in which order.
 *
 * @param uncommitted whether to return the records of aborted and open transactions
 * @param limit the maximum number of records
 * @param maxFieldBytes how much to copy of each key, value and list of headers
 */
record TopicScanOptions(
    boolean newestFirst, RecordFilter filter, boolean uncommitted, int limit, int maxFieldBytes) {}
