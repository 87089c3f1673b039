package io.castellan.server.copy.state;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.kafkaclient.admin.QuotaCalls.EntityQuota;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What a cluster has besides its topics. */
public record ClusterState(
    GroupSnapshot groups,
    List<AclCreation> acls,
    List<EntityQuota> quotas,
    List<StoredLogin> users) {
  public static final ClusterState NONE = of(GroupSnapshot.NONE);

  /**
   * A SCRAM user's credential for one mechanism. Backups store it as JSON.
   *
   * @param credential as Kafka stores it in ZooKeeper, or null if the cluster did not give it out
   */
  public record StoredLogin(String user, String mechanism, @Nullable String credential) {
    public StoredLogin with(@Nullable String newCredential) {
      return new StoredLogin(user, mechanism, newCredential);
    }

    @Override
    public String toString() {
      return user + " (" + mechanism + ")";
    }
  }

  public static ClusterState of(GroupSnapshot groups) {
    return new ClusterState(groups, List.of(), List.of(), List.of());
  }

  public static ClusterState of(List<AclCreation> acls) {
    return new ClusterState(GroupSnapshot.NONE, acls, List.of(), List.of());
  }

  /** Identifies a quota, whatever the order of its entity's parts. */
  static String nameOf(EntityQuota quota) {
    return quota.entity().stream()
        .map(part ->
            part.entityName() == null
                ? "the default " + part.entityType()
                : part.entityType() + " " + part.entityName())
        .sorted()
        .collect(Collectors.joining(" and ", quota.key() + " of ", ""));
  }
}
