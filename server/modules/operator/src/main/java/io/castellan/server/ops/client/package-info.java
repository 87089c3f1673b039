/** The blocking Kafka, ZooKeeper and management clients of the operations. */
@NullMarked
package io.castellan.server.ops.client;

import org.jspecify.annotations.NullMarked;
