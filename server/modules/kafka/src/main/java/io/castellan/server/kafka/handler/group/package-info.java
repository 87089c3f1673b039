/**
 * Handlers of the requests for classic, consumer and streams groups and their committed offsets.
 */
@NullMarked
package io.castellan.server.kafka.handler.group;

import org.jspecify.annotations.NullMarked;
