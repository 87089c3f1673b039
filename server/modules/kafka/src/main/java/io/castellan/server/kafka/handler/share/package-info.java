/**
 * Handlers of the share group requests (KIP-932), and of the inter-broker requests that read and
 * write share group state.
 */
@NullMarked
package io.castellan.server.kafka.handler.share;

import org.jspecify.annotations.NullMarked;
