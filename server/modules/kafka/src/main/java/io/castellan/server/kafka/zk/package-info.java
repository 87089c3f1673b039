/**
 * The broker's metadata in ZooKeeper: the implementation of the interfaces in {@code kafka.store},
 * {@code kafka.membership} and {@code kafka.controller}. No other package of the broker depends on
 * this one, or on ZooKeeper's client or protocol.
 */
@NullMarked
package io.castellan.server.kafka.zk;

import org.jspecify.annotations.NullMarked;
