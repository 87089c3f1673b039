/**
 * The Fetch, ListOffsets and OffsetForLeaderEpoch handlers, with incremental fetch sessions
 * (KIP-227) and down-conversion for consumers that only support older message formats.
 *
 * <h2>Design notes</h2>
 *
 * <ul>
 *   <li>A session has no owning thread, because its requests may arrive on any connection and
 *       therefore on any event loop. Each request claims the session twice, for microseconds. A
 *       request that finds the session already claimed gets INVALID_FETCH_SESSION_EPOCH: a correct
 *       client has only one request per session in flight.
 *   <li>Partitions on which a follower is fully caught up are not read on every fetch, or a broker
 *       that leads thousands of mostly idle partitions would do little else. They are parked until
 *       the partition wakes them. The follower's last fetch time, which decides whether it lags, is
 *       stored once per session. All parked partitions are re-read periodically in case a wake-up
 *       was missed.
 *   <li>A down-converted response declares its size before conversion finishes. If the converted
 *       data is shorter, it is padded with a partial entry, which clients expect at the end of a
 *       response anyway. Data that does not fit is left for the next request.
 * </ul>
 *
 * <h2>Rejected alternatives</h2>
 *
 * <p>Per-connection sessions: a reconnecting client would have to send a full fetch request, which
 * sessions exist to avoid. Converting the whole response before sending it: before Fetch v3, the
 * response size is bounded only by the number of partitions.
 */
@NullMarked
package io.castellan.server.kafka.handler.fetch;

import org.jspecify.annotations.NullMarked;
