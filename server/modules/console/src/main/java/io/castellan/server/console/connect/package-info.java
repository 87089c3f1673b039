/**
 * The Connectors section, a client of Kafka Connect's REST API. No other page calls Connect, so a
 * worker that is slow or down affects only these.
 *
 * <p>Connect has no users or ACLs of its own, and its responses contain secrets in the clear. The
 * console therefore asks Kafka what the user may do, and hides the secrets itself.
 */
@NullMarked
package io.castellan.server.console.connect;

import org.jspecify.annotations.NullMarked;
