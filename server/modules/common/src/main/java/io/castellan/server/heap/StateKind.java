package io.castellan.server.heap;

import java.util.Locale;

/** A kind of state that clients create. A flood of one kind leaves room for the others. */
public enum StateKind {
  /** Groups, with their committed offsets and share state. */
  GROUPS,
  MEMBERS,
  TRANSACTIONAL_IDS,
  PRODUCER_IDS,
  /** Topics and their partitions. */
  TOPICS,
  /** Kafka's ACLs, and the other entries that administrators create: configs, users and tokens. */
  ACLS,
  /** Persistent znodes, with their ACLs. */
  ZNODES,
  /** Apart from other znodes, so that brokers can register when those have no more room. */
  EPHEMERAL_ZNODES,
  WATCHES,
  /** ZooKeeper's sessions, and AMQP's connections, channels and consumers. */
  SESSIONS,
  /** AMQP's queues, and its other definitions. */
  QUEUES,
  /** MQTT's sessions, retained messages and QoS 2 state. */
  CLIENT_STATE,
  /** The index of queued AMQP messages, and the messages that are not in a log. */
  MESSAGES,
  /** The schema registry's subjects and schemas. */
  SCHEMAS;

  /** Returns the name in metrics and log lines, such as {@code producer_ids}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
