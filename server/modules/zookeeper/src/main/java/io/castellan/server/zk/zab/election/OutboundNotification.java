package io.castellan.server.zk.zab.election;

import io.castellan.zk.protocol.quorum.ElectionMessage;

/**
 * An election notification to send. It replaces any unsent notification to the same server, and
 * triggers a connection attempt if there is no connection.
 *
 * @param to the recipient's server ID
 */
public record OutboundNotification(long to, ElectionMessage message) {}
