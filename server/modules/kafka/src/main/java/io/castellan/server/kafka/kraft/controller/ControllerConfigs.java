package io.castellan.server.kafka.kraft.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.kraft.image.EntityConfigs;
import io.castellan.server.kafka.kraft.image.ImageConfigs;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.metadata.MetadataSize;
import io.castellan.server.lane.Lane;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Changes configs, quotas and SCRAM users by appending records. */
final class ControllerConfigs extends ImageConfigs {
  private final MetadataWriter writer;
  private final ReplicationControl replication;
  private final Lane lane;
  private final Scope state;

  ControllerConfigs(
      Supplier<MetadataImage> committed,
      MetadataWriter writer,
      ReplicationControl replication,
      Lane lane,
      Scope state) {
    super(committed);
    this.writer = writer;
    this.replication = replication;
    this.lane = lane;
    this.state = state;
  }

  @Override
  public void read(ConfigEntity entity, BiConsumer<ErrorCode, VersionedConfig> done) {
    lane.execute(() -> {
      VersionedConfig config = configOf(writer.latest().cluster(), entity);
      writer.afterCommit(error -> done.accept(error, config));
    });
  }

  @Override
  public void replace(
      ConfigEntity entity,
      VersionedConfig expected,
      Map<String, String> config,
      Runnable onConflict,
      Consumer<ErrorCode> done) {
    lane.execute(
        writer.isolated(
            done,
            () -> {
              // Another change may have come between the handler's read and this task. The log
              // keeps no version for a config, so the contents are compared.
              VersionedConfig current = configOf(writer.latest().cluster(), entity);
              if (!current.equals(expected)) {
                onConflict.run();
              } else if (current.version() < 0) {
                done.accept(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
              } else {
                write(entity, current.config(), config, done);
              }
            }));
  }

  private void write(
      ConfigEntity entity,
      Map<String, String> before,
      Map<String, String> after,
      Consumer<ErrorCode> done) {
    Account reserved = state.open(StateKind.ACLS);
    long growth = MetadataSize.growth(entity.toString(), before, after);
    boolean isNew = before.isEmpty() && !entity.isBroker();
    if (!(isNew ? reserved.admitsNew(growth) : reserved.admitsGrowth(growth))) {
      done.accept(ErrorCode.POLICY_VIOLATION);
      return;
    }
    reserved.add(Math.max(0, growth));
    List<MetadataRecord> records = EntityConfigs.records(entity, before, after);
    if (differs(before, after, ElectionConfig.MIN_ISR)) {
      // This comes first, so that no prefix of the log has a lower minimum together with replicas
      // that were eligible only under the old one.
      replication.updateEligibleReplicas(records);
    }
    writer.write(
        records,
        error -> {
          reserved.close();
          done.accept(error);
        });
    if (differs(before, after, ElectionConfig.UNCLEAN)) {
      replication.electMissingLeaders();
    }
  }

  private static boolean differs(
      Map<String, String> before, Map<String, String> after, String key) {
    return !Objects.equals(before.get(key), after.get(key));
  }
}
