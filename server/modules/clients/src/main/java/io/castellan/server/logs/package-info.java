/**
 * What another server in the process may use of the Kafka broker: its replicated logs, and its
 * connections to other brokers. The broker implements these interfaces, so neither server's module
 * depends on the other's.
 */
@NullMarked
package io.castellan.server.logs;

import org.jspecify.annotations.NullMarked;
