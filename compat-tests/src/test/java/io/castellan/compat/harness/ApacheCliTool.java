package io.castellan.compat.harness;

/**
 * The main classes behind Apache Kafka's and ZooKeeper's shell scripts. Most Kafka tools moved from
 * Scala to Java packages between 3.0 and 4.0.
 */
public enum ApacheCliTool {
  /** The tool behind zkCli.sh. */
  ZK_CLI("org.apache.zookeeper.ZooKeeperMain"),
  /** The tool behind kafka-topics.sh. */
  TOPICS("kafka.admin.TopicCommand", 3, 7, "org.apache.kafka.tools.TopicCommand"),
  /** The tool behind kafka-configs.sh. */
  CONFIGS("kafka.admin.ConfigCommand"),
  /** The tool behind kafka-features.sh. */
  FEATURES("kafka.admin.FeatureCommand", 3, 5, "org.apache.kafka.tools.FeatureCommand"),
  /** The tool behind kafka-client-metrics.sh, since Kafka 3.7. */
  CLIENT_METRICS("org.apache.kafka.tools.ClientMetricsCommand"),
  /** The tool behind kafka-acls.sh. */
  ACLS("kafka.admin.AclCommand", 4, 0, "org.apache.kafka.tools.AclCommand"),
  /** The tool behind kafka-consumer-groups.sh. */
  CONSUMER_GROUPS(
      "kafka.admin.ConsumerGroupCommand",
      3,
      8,
      "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"),
  /** The tool behind kafka-groups.sh, since Kafka 4.0. */
  GROUPS("org.apache.kafka.tools.GroupsCommand"),
  /** The tool behind kafka-streams-groups.sh, since Kafka 4.1. */
  STREAMS_GROUPS("org.apache.kafka.tools.streams.StreamsGroupCommand"),
  /** The tool behind kafka-delete-records.sh. */
  DELETE_RECORDS(
      "kafka.admin.DeleteRecordsCommand", 3, 7, "org.apache.kafka.tools.DeleteRecordsCommand"),
  /** The tool behind kafka-delegation-tokens.sh. */
  DELEGATION_TOKENS(
      "kafka.admin.DelegationTokenCommand", 3, 7, "org.apache.kafka.tools.DelegationTokenCommand"),
  /** The tool behind kafka-log-dirs.sh. */
  LOG_DIRS("kafka.admin.LogDirsCommand", 3, 7, "org.apache.kafka.tools.LogDirsCommand"),
  /** The tool behind kafka-share-groups.sh. */
  SHARE_GROUPS("org.apache.kafka.tools.consumer.group.ShareGroupCommand"),
  /** The tool behind kafka-console-share-consumer.sh. */
  CONSOLE_SHARE_CONSUMER("org.apache.kafka.tools.consumer.ConsoleShareConsumer"),
  /** The tool behind kafka-transactions.sh, since Kafka 3.0. */
  TRANSACTIONS("org.apache.kafka.tools.TransactionsCommand"),
  /** The tool behind kafka-reassign-partitions.sh. */
  REASSIGN_PARTITIONS(
      "kafka.admin.ReassignPartitionsCommand",
      3,
      7,
      "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"),
  /** The tool behind kafka-preferred-replica-election.sh, until Kafka 2.8. */
  PREFERRED_REPLICA_ELECTION("kafka.admin.PreferredReplicaLeaderElectionCommand"),
  /** The tool behind kafka-leader-election.sh. */
  LEADER_ELECTION(
      "kafka.admin.LeaderElectionCommand", 3, 7, "org.apache.kafka.tools.LeaderElectionCommand"),
  /** The tool behind kafka-console-producer.sh. */
  CONSOLE_PRODUCER("kafka.tools.ConsoleProducer", 4, 0, "org.apache.kafka.tools.ConsoleProducer"),
  /** The tool behind kafka-console-consumer.sh. */
  CONSOLE_CONSUMER(
      "kafka.tools.ConsoleConsumer", 3, 8, "org.apache.kafka.tools.consumer.ConsoleConsumer"),
  /** The tool behind kafka-get-offsets.sh, which older releases ran through kafka-run-class.sh. */
  GET_OFFSETS("kafka.tools.GetOffsetShell", 3, 6, "org.apache.kafka.tools.GetOffsetShell"),
  /**
   * The tool behind kafka-consumer-offset-checker.sh, which reads offsets from ZooKeeper, until
   * Kafka 0.10.
   */
  CONSUMER_OFFSET_CHECKER("kafka.tools.ConsumerOffsetChecker"),
  /** The tool behind kafka-producer-perf-test.sh. */
  PRODUCER_PERF(
      "org.apache.kafka.clients.tools.ProducerPerformance",
      0,
      9,
      "org.apache.kafka.tools.ProducerPerformance"),
  /** The tool behind kafka-consumer-perf-test.sh. */
  CONSUMER_PERF(
      "kafka.tools.ConsumerPerformance", 3, 6, "org.apache.kafka.tools.ConsumerPerformance"),
  /** The tool behind kafka-storage.sh. */
  STORAGE("kafka.tools.StorageTool"),
  /** The tool behind kafka-metadata-quorum.sh, since Kafka 3.4. */
  METADATA_QUORUM("org.apache.kafka.tools.MetadataQuorumCommand"),
  /** The tool behind kafka-dump-log.sh. */
  DUMP_LOG("kafka.tools.DumpLogSegments", 4, 0, "org.apache.kafka.tools.DumpLogSegments");

  private final String mainClass;
  private final int movedMajor;
  private final int movedMinor;
  private final String movedTo;

  ApacheCliTool(String mainClass) {
    this(mainClass, 0, 0, mainClass);
  }

  ApacheCliTool(String mainClass, int movedMajor, int movedMinor, String movedTo) {
    this.mainClass = mainClass;
    this.movedMajor = movedMajor;
    this.movedMinor = movedMinor;
    this.movedTo = movedTo;
  }

  /** Returns the tool's main class in the given release. */
  public String mainClass(ApacheRelease release) {
    return release.isAtLeast(movedMajor, movedMinor) ? movedTo : mainClass;
  }
}
