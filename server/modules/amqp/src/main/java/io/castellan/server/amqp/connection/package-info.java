/**
 * AMQP 0-9-1 connections and their channels. A connection and all its objects belong to one event
 * loop.
 *
 * <p>A channel handles its commands in order: while one waits for a queue or for the definitions,
 * the later ones wait in its backlog. Publishes and acks never wait. A connection stops reading
 * when too many of its bytes are not stored yet.
 */
@NullMarked
package io.castellan.server.amqp.connection;

import org.jspecify.annotations.NullMarked;
