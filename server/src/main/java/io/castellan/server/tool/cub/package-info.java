/**
 * The checks of the image's {@code cub} that speak Kafka's or ZooKeeper's protocol. They have
 * Confluent's syntax and know no profiles, so they are not in the command tree.
 */
@NullMarked
package io.castellan.server.tool.cub;

import org.jspecify.annotations.NullMarked;
