package io.castellan.server.kafka.kraft.controller;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.RemoveAccessControlEntryRecord;
import io.castellan.kafka.protocol.metadata.RemoveDelegationTokenRecord;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.kraft.image.AclImage;
import io.castellan.server.kafka.kraft.image.AclRecords;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.TokenRecords;
import io.castellan.server.kafka.security.AddressRange;
import io.castellan.server.kafka.security.DelegationToken;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.store.AclStore;
import io.castellan.server.kafka.store.TokenStore;
import io.castellan.server.lane.Lane;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Changes ACLs and delegation tokens by appending records. */
final class ControllerSecurity implements AclStore, TokenStore {
  private final Supplier<MetadataImage> committed;
  private final MetadataWriter writer;
  private final Lane lane;
  private final Scope state;

  ControllerSecurity(
      Supplier<MetadataImage> committed, MetadataWriter writer, Lane lane, Scope state) {
    this.committed = committed;
    this.writer = writer;
    this.lane = lane;
    this.state = state;
  }

  @Override
  public KafkaAclSnapshot snapshot() {
    return committed.get().acls().snapshot();
  }

  @Override
  public @Nullable Refusal refusal(ResourcePattern pattern, KafkaAclEntry entry) {
    if (entry.host().isEmpty()) {
      return new Refusal(ErrorCode.INVALID_REQUEST, "Host pattern cannot be null or empty");
    } else if (!entry.host().contains("/") || !committed.get().isInitialized()) {
      return null;
    } else if (!committed.get().version().hasCidrAcls()) {
      return new Refusal(
          ErrorCode.UNSUPPORTED_VERSION,
          "CIDR-based ACL host patterns require metadata version "
              + MetadataVersion.V4_4_IV1
              + " or higher.");
    }
    return !AddressRange.isPortable(entry.host())
        ? new Refusal(ErrorCode.INVALID_REQUEST, "Invalid CIDR notation '" + entry.host() + "'")
        : null;
  }

  @Override
  public void update(
      ResourcePattern pattern,
      UnaryOperator<Set<KafkaAclEntry>> updater,
      Consumer<ErrorCode> done) {
    lane.execute(
        writer.isolated(
            done,
            () -> {
              Map<Uuid, KafkaAclEntry> before =
                  writer.latest().acls().byPattern().getOrDefault(pattern, Map.of());
              Set<KafkaAclEntry> after =
                  new LinkedHashSet<>(updater.apply(new LinkedHashSet<>(before.values())));
              List<MetadataRecord> records = new ArrayList<>();
              before.forEach((id, entry) -> {
                if (!after.remove(entry)) {
                  records.add(new RemoveAccessControlEntryRecord(id));
                }
              });
              after.forEach(
                  entry -> records.add(AclRecords.record(UuidGenerator.next(), pattern, entry)));
              write(
                  records,
                  after.stream().mapToLong(entry -> AclImage.sizeOf(pattern, entry)).sum(),
                  done);
            }));
  }

  @Override
  public CompletableFuture<Void> loadAndWatch() {
    return completedFuture(null);
  }

  @Override
  public Map<String, DelegationToken> tokens() {
    return committed.get().tokens();
  }

  @Override
  public void put(DelegationToken token, boolean isNew, Consumer<ErrorCode> done) {
    lane.execute(
        writer.isolated(
            done,
            () -> {
              if (isNew || writer.latest().tokens().containsKey(token.id())) {
                write(
                    List.of(TokenRecords.record(token)),
                    isNew ? TokenRecords.sizeOf(token) : 0,
                    done);
              } else {
                done.accept(
                    ErrorCode.DELEGATION_TOKEN_NOT_FOUND); // A renewal must not undo an expiry.
              }
            }));
  }

  @Override
  public void remove(String id, Consumer<ErrorCode> done) {
    lane.execute(() ->
        writer.write(
            writer.latest().tokens().containsKey(id)
                ? List.of(new RemoveDelegationTokenRecord(id))
                : List.of(),
            done));
  }

  private void write(List<MetadataRecord> records, long bytes, Consumer<ErrorCode> done) {
    Account reserved = state.open(StateKind.ACLS);
    if (!reserved.admitsNew(bytes)) {
      done.accept(ErrorCode.POLICY_VIOLATION);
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
}
