/** Handlers of the requests with which clients discover API versions, brokers and partitions. */
@NullMarked
package io.castellan.server.kafka.handler.metadata;

import org.jspecify.annotations.NullMarked;
