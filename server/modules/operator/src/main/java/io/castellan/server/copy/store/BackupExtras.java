package io.castellan.server.copy.store;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.TopicAcls;
import io.castellan.server.copy.state.ClusterState;
import io.castellan.server.copy.state.ClusterState.StoredLogin;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.kafkaclient.admin.QuotaCalls.EntityQuota;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Everything in a backup but its topics. Each backup has all of it. It is stored as JSON, so the
 * components' names must not change. Release 0.4 wrote only the first four.
 *
 * @param deletedTopics those that the backup keeps, and the cluster no longer had
 * @param unread what the backup could not read of all this
 * @param schemas those from a registry's API
 */
public record BackupExtras(
    Map<String, List<Commit>> groups,
    List<AclCreation> acls,
    @Nullable AmqpPart amqp,
    List<Blob> znodes,
    Map<String, List<Commit>> shareGroups,
    Map<String, Map<String, String>> groupConfigs,
    List<EntityQuota> quotas,
    List<StoredLogin> users,
    List<String> deletedTopics,
    List<Difference> unread,
    @Nullable Blob schemas) {
  public static final BackupExtras NONE =
      of(ClusterState.NONE, null, List.of(), List.of(), List.of());

  /**
   * What a backup has of the queue server. Release 0.5 wrote only the first two.
   *
   * @param definitions with their feeds' offsets
   * @param streamTopics those that streams have created
   * @param retained null if the backup could not have MQTT's retained messages
   */
  public record AmqpPart(
      Blob definitions, List<String> streamTopics, @Nullable List<RetainedPage> retained) {
    public int retainedCount() {
      return pages().mapToInt(RetainedPage::count).sum();
    }

    /** Names its contents. */
    public String summary() {
      return "AMQP's definitions"
          + (retainedCount() == 0 ? "" : " and " + count(retainedCount(), "retained MQTT message"));
    }

    private Stream<RetainedPage> pages() {
      return Stream.ofNullable(retained).flatMap(List::stream);
    }
  }

  /** Some retained messages of a vhost, as the JSON that the management API imports. */
  public record RetainedPage(String vhost, int count, Blob content) {}

  /** Stores content in the backup that is being taken. */
  public interface BlobSink {
    Blob add(ByteBuf content) throws IOException;
  }

  public BackupExtras {
    shareGroups = requireNonNullElse(shareGroups, Map.of());
    groupConfigs = requireNonNullElse(groupConfigs, Map.of());
    quotas = requireNonNullElse(quotas, List.of());
    users = requireNonNullElse(users, List.of());
    deletedTopics = requireNonNullElse(deletedTopics, List.of());
    unread = requireNonNullElse(unread, List.of());
  }

  public static BackupExtras of(
      ClusterState state,
      @Nullable AmqpPart amqp,
      List<Blob> znodes,
      List<String> deletedTopics,
      List<Difference> unread) {
    GroupSnapshot groups = state.groups();
    return new BackupExtras(
        groups.commits(),
        state.acls(),
        amqp,
        znodes,
        groups.shareStarts(),
        groups.configs(),
        state.quotas(),
        state.users(),
        deletedTopics,
        unread,
        null);
  }

  public BackupExtras withSchemas(Blob blob) {
    return new BackupExtras(
        groups,
        acls,
        amqp,
        znodes,
        shareGroups,
        groupConfigs,
        quotas,
        users,
        deletedTopics,
        unread,
        blob);
  }

  /** Takes the offsets and ACLs of some topics from another backup. */
  public BackupExtras withTopicsOf(BackupExtras other, Set<String> topics) {
    GroupSnapshot offsets =
        state()
            .groups()
            .inTopics(name -> !topics.contains(name))
            .plusOffsets(other.state().groups().inTopics(topics::contains));
    var own = new TopicAcls(acls);
    var others = new TopicAcls(other.acls);
    return new BackupExtras(
        offsets.commits(),
        Stream.concat(
                acls.stream(),
                topics.stream()
                    .flatMap(name -> others.of(name).stream())
                    .filter(acl -> !own.covers(acl)))
            .toList(),
        amqp,
        znodes,
        offsets.shareStarts(),
        groupConfigs,
        quotas,
        users,
        Stream.concat(
                deletedTopics.stream().filter(name -> !topics.contains(name)),
                other.deletedTopics.stream().filter(topics::contains))
            .toList(),
        unread,
        schemas);
  }

  public ClusterState state() {
    return new ClusterState(
        new GroupSnapshot(groups, shareGroups, groupConfigs), acls, quotas, users);
  }

  /** Returns the blobs that it refers to. */
  public Stream<Blob> blobs() {
    return Stream.of(
            Stream.ofNullable(amqp).map(AmqpPart::definitions),
            Stream.ofNullable(amqp).flatMap(AmqpPart::pages).map(RetainedPage::content),
            znodes.stream(),
            Stream.ofNullable(schemas))
        .flatMap(blobs -> blobs);
  }
}
