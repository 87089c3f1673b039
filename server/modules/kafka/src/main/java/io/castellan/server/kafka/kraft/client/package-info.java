/**
 * How a node reaches the active controller: over the controller listener, or by a call if it runs
 * in the same process.
 */
@NullMarked
package io.castellan.server.kafka.kraft.client;

import org.jspecify.annotations.NullMarked;
