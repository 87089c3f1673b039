/**
 * The KRaft controller's decisions. Each reads the newest image, committed or not, and hands
 * records to the {@link io.castellan.server.kafka.kraft.controller.MetadataWriter}, which responds
 * once they are committed. Everything runs on the lane of the Raft client.
 *
 * <p>Admin requests go through the handlers that ZooKeeper mode uses: {@link
 * io.castellan.server.kafka.kraft.controller.ControllerStore} and {@link
 * io.castellan.server.kafka.kraft.controller.ReplicationControl} implement their interfaces. Apache
 * Kafka's controllers may take over at any record, so every state in between is one that they would
 * have written too.
 */
@NullMarked
package io.castellan.server.kafka.kraft.controller;

import org.jspecify.annotations.NullMarked;
