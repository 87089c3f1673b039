/**
 * The web console's blocking Kafka and ZooKeeper clients, and the admin queries that several
 * sections share.
 */
@NullMarked
package io.castellan.server.console.client;

import org.jspecify.annotations.NullMarked;
