/**
 * Apache Kafka's variant of Raft as a state machine: followers fetch from the leader (KIP-595),
 * fall back on snapshots (KIP-630), ask for pre-votes (KIP-996) and change the voters one at a time
 * (KIP-853). It has no I/O, thread or clock of its own, so tests simulate it from a seed.
 */
@NullMarked
package io.castellan.server.kafka.raft.core;

import org.jspecify.annotations.NullMarked;
