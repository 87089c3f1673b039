package io.castellan.server.config;

/**
 * Config for creating and deleting topics.
 *
 * @param autoCreate whether a Metadata request for an unknown topic creates it
 * @param deletable whether topics may be deleted
 * @param partitionCount the default partition count
 * @param replicationFactor the default replication factor
 */
public record TopicCreation(
    boolean autoCreate, boolean deletable, int partitionCount, int replicationFactor) {
  static TopicCreation of(Settings settings) {
    return new TopicCreation(
        settings.getBoolean("auto.create.topics.enable"),
        settings.getBoolean("delete.topic.enable"),
        settings.getInt("num.partitions"),
        settings.getInt("default.replication.factor"));
  }
}
