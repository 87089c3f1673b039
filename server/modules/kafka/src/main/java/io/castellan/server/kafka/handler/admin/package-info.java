/** Handlers of the requests that manage topics, partitions, log directories and features. */
@NullMarked
package io.castellan.server.kafka.handler.admin;

import org.jspecify.annotations.NullMarked;
