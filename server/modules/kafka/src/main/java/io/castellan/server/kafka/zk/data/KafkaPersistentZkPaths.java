package io.castellan.server.kafka.zk.data;

import java.util.List;

/** The persistent znodes that every broker creates at startup if they are missing. */
public final class KafkaPersistentZkPaths {
  /** The znode whose data version is used to generate broker IDs. */
  public static final String BROKER_SEQUENCE_ID = "/brokers/seqid";

  /**
   * The paths of all persistent znodes that a broker creates at startup. They are in Apache Kafka's
   * order, with parents before children.
   */
  public static final List<String> ALL =
      List.of(
          "/consumers",
          "/brokers",
          BrokerZnode.PARENT,
          TopicZnode.PARENT,
          "/config",
          ConfigChangeNotificationZnode.PARENT,
          "/admin",
          TopicDeletionMarkerZnode.PARENT,
          BROKER_SEQUENCE_ID,
          PartitionListZnodeFormat.ISR_CHANGE_PARENT,
          ProducerIdBlockZnode.PATH,
          LogDirEventZnode.PARENT,
          EntityConfigZnode.TOPICS,
          EntityConfigZnode.CLIENTS,
          EntityConfigZnode.USERS,
          EntityConfigZnode.BROKERS,
          EntityConfigZnode.IPS);

  private KafkaPersistentZkPaths() {}
}
