package io.castellan.server.zk.pipeline;

/**
 * Statistics of the connection to one learner.
 *
 * @param establishedMs when the learner connected, in milliseconds since the Unix epoch
 * @param queuedPackets the number of packets waiting to be sent
 * @param queuedBytes their total size
 * @param received the number of packets received
 * @param sent the number of packets sent
 * @param requests the number of forwarded client requests received
 * @param lastZxid the last zxid that the learner reported, or -1 if it has reported none since a
 *     reset
 */
public record LearnerConnectionStats(
    long establishedMs,
    int queuedPackets,
    long queuedBytes,
    long received,
    long sent,
    long requests,
    long lastZxid) {}
