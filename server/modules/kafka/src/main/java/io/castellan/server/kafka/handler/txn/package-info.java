/** Handlers of the requests for producer ids and transactions. */
@NullMarked
package io.castellan.server.kafka.handler.txn;

import org.jspecify.annotations.NullMarked;
