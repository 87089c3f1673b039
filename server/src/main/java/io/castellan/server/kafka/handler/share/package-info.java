/**
 * Handlers of the requests for share groups (KIP-932), and of those between brokers for the groups'
 * state.
 */
@NullMarked
package io.castellan.server.kafka.handler.share;

import org.jspecify.annotations.NullMarked;
