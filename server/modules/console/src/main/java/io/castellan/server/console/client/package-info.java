/** The web console's blocking Kafka client, and the admin queries that several sections share. */
@NullMarked
package io.castellan.server.console.client;

import org.jspecify.annotations.NullMarked;
