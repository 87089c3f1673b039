package io.castellan.server.kafka.kraft.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.PartitionRecord;
import io.castellan.kafka.protocol.metadata.RemoveTopicRecord;
import io.castellan.kafka.protocol.metadata.TopicRecord;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.StoredConfigs;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.controller.core.PartitionLeaderElection;
import io.castellan.server.kafka.kraft.image.DirectoryIds;
import io.castellan.server.kafka.kraft.image.EntityConfigs;
import io.castellan.server.kafka.kraft.image.ImageTopics;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.Registrations;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.MetadataSize;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Creates, grows and deletes topics by appending records. */
final class ControllerTopics extends ImageTopics {
  private final MetadataWriter writer;
  private final Lane lane;
  private final Scope state;

  ControllerTopics(
      Supplier<MetadataImage> committed, MetadataWriter writer, Lane lane, Scope state) {
    super(committed, state);
    this.writer = writer;
    this.lane = lane;
    this.state = state;
  }

  @Override
  public void createTopic(
      String topic,
      SortedMap<Integer, List<Integer>> replicas,
      Map<String, String> config,
      Consumer<ErrorCode> done) {
    // The coordinators' topics come in a request like any other, but must exist whatever else does.
    boolean needsRoom = !TopicNames.isInternal(topic) && !LogCluster.isPrivate(topic);
    lane.execute(
        writer.isolated(
            done,
            () ->
                create(
                    topic,
                    replicas,
                    config,
                    needsRoom
                        ? MetadataSize.ofPartitions(topic, true, replicas.values())
                            + MetadataSize.ofConfig(topic, config)
                        : 0,
                    done)));
  }

  @Override
  public void createRegardless(
      String topic,
      SortedMap<Integer, List<Integer>> replicas,
      Map<String, String> config,
      Consumer<ErrorCode> done) {
    lane.execute(writer.isolated(done, () -> create(topic, replicas, config, 0, done)));
  }

  private void create(
      String topic,
      SortedMap<Integer, List<Integer>> replicas,
      Map<String, String> config,
      long bytes,
      Consumer<ErrorCode> done) {
    // The handler has seen only the committed image. This check, on the lane and with the
    // uncommitted records, decides between two requests for one name.
    ClusterImage image = writer.latest().cluster();
    if (image.topic(topic) != null || !image.collidingTopicNames(topic).isEmpty()) {
      refuse(
          image.topic(topic) != null
              ? ErrorCode.TOPIC_ALREADY_EXISTS
              : ErrorCode.INVALID_TOPIC_EXCEPTION,
          done);
      return;
    }
    Uuid id = UuidGenerator.next();
    List<MetadataRecord> records = new ArrayList<>(List.of(new TopicRecord(topic, id)));
    ConfigEntity entity = ConfigEntity.topic(topic);
    records.addAll(
        EntityConfigs.records(
            entity, image.topicConfig(topic), StoredConfigs.stored(entity, config, true)));
    write(records, id, replicas, bytes, done);
  }

  @Override
  public void addPartitions(
      String topic, SortedMap<Integer, List<Integer>> added, Consumer<ErrorCode> done) {
    lane.execute(
        writer.isolated(
            done,
            () -> {
              TopicImage existing = writer.latest().cluster().topic(topic);
              if (existing == null || existing.partitions().size() != added.firstKey()) {
                refuse(
                    existing == null
                        ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
                        : ErrorCode.INVALID_PARTITIONS,
                    done);
              } else {
                write(
                    new ArrayList<>(),
                    existing.id(),
                    added,
                    MetadataSize.ofPartitions(topic, false, added.values()),
                    done);
              }
            }));
  }

  /** Appends the records and those of the new partitions, for which it reserves heap meanwhile. */
  private void write(
      List<MetadataRecord> records,
      Uuid topicId,
      SortedMap<Integer, List<Integer>> partitions,
      long bytes,
      Consumer<ErrorCode> done) {
    MetadataImage image = writer.latest();
    for (Map.Entry<Integer, List<Integer>> partition : partitions.entrySet()) {
      List<Integer> replicas = partition.getValue();
      // A fenced or stopping broker may get a replica, but starts outside the ISR (KIP-841).
      PartitionState first =
          new PartitionLeaderElection(
                  replicas, id -> Registrations.isActive(image.brokers().get(id)), id -> true, 0)
              .initialState();
      if (first == null) {
        refuse(ErrorCode.INVALID_REPLICA_ASSIGNMENT, done);
        return;
      }
      List<Uuid> directories =
          replicas.stream().map(id -> DirectoryIds.forNewReplica(image.brokers().get(id))).toList();
      records.add(
          new PartitionRecord(
              partition.getKey(),
              topicId,
              replicas,
              first.isr(),
              List.of(),
              List.of(),
              first.leader(),
              (byte) 0,
              0,
              0,
              image.version().hasDirectories() ? directories : List.of(),
              null,
              null));
    }
    Account reserved = state.open(StateKind.TOPICS);
    if (!reserved.admitsNew(bytes)) {
      refuse(ErrorCode.POLICY_VIOLATION, done);
      return;
    }
    reserved.add(bytes);
    writer.write(
        records,
        error -> {
          reserved.close();
          done.accept(error);
        });
  }

  @Override
  public void requestDeletion(String topic, Uuid id, Consumer<ErrorCode> done) {
    lane.execute(() -> {
      TopicImage existing = writer.latest().cluster().topic(id);
      writer.write(
          existing == null ? List.of() : List.of(new RemoveTopicRecord(existing.id())), done);
    });
  }

  /** Reports an error once the state that it is about is committed. */
  private void refuse(ErrorCode error, Consumer<ErrorCode> done) {
    writer.afterCommit(outcome -> done.accept(outcome == ErrorCode.NONE ? error : outcome));
  }
}
