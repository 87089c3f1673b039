package io.castellan.server.ops.access;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclBinding.ResourceType;
import io.castellan.server.kafkaclient.admin.AclCalls;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Lists, creates and deletes ACLs. A change returns when the brokers show it. */
public record AclOperations(KafkaClusterClient kafka, ChangeBarrier barrier) {
  public static final String DENIAL_RISK =
      "A denial overrides every ACL that allows the operation. Only super users are exempt.";

  private static final int ACLS_PER_REQUEST = 1_000;

  private static final Comparator<AclBinding> ORDER =
      Comparator.comparing(AclBinding::principal)
          .thenComparing(AclBinding::resourceType)
          .thenComparing(AclBinding::resourceName)
          .thenComparing(AclBinding::patternType)
          .thenComparing(AclBinding::operation)
          .thenComparing(AclBinding::permission)
          .thenComparing(AclBinding::host);

  /**
   * Returns ACLs by principal and resource, or nothing if the cluster has no authorizer. The type
   * and name are those of {@link AclCalls#describe}.
   */
  public static Optional<List<AclBinding>> list(
      KafkaClusterClient kafka,
      @Nullable ResourceType type,
      @Nullable String name,
      Consumer<String> onOmitted) {
    var result = kafka.sendToAnyBroker(AclCalls.describe(type, name));
    if (result.error().is(ErrorCode.SECURITY_DISABLED)) {
      return Optional.empty();
    }
    result.error().check("list ACLs");
    List<AclBinding> acls =
        result.value().stream().map(AclBinding::of).filter(Objects::nonNull).sorted(ORDER).toList();
    if (acls.size() < result.value().size()) {
      onOmitted.accept("Some ACLs are of a kind that Castellan does not know. Use kafka-acls.sh.");
    }
    return Optional.of(acls);
  }

  public static String riskOfDeleting(AclBinding acl) {
    return acl.permission() == AclBinding.Permission.DENY
        ? "The principal gains whatever access other ACLs allow."
        : "Clients that depend on this ACL lose their access at once.";
  }

  /** Sends one request, because the first ACL may take away the right to create the others. */
  public void create(List<AclBinding> acls) {
    var errors =
        kafka.sendToAnyBroker(AclCalls.create(acls.stream().map(AclBinding::encode).toList()));
    long created = errors.stream().filter(error -> !error.failed()).count();
    for (int i = 0; i < acls.size(); i++) {
      String which =
          created == 0
              ? ""
              : " %s, although %s of %s were created"
                  .formatted(acls.get(i).describe(), created, acls.size());
      errors.get(i).check("create the ACL" + which);
    }
    await(acls, true);
  }

  /**
   * Deletes ACLs until a request fails. Denials go after the permissions that they restrict. The
   * cluster's ACLs go last and together, because one of them may allow the deletion.
   *
   * @param onDeleted receives each ACL that was deleted, and none that was already gone
   */
  public void delete(List<AclBinding> acls, Consumer<AclBinding> onDeleted) {
    Map<Integer, List<AclBinding>> steps = new TreeMap<>();
    for (AclBinding acl : acls) {
      int step =
          acl.resourceType() == ResourceType.CLUSTER
              ? 2
              : acl.permission() == AclBinding.Permission.DENY ? 1 : 0;
      steps.computeIfAbsent(step, key -> new ArrayList<>()).add(acl);
    }
    for (List<AclBinding> step : steps.values()) {
      RequestBatches.of(step, ACLS_PER_REQUEST).forEach(batch -> deleteBatch(batch, onDeleted));
    }
  }

  private void deleteBatch(List<AclBinding> acls, Consumer<AclBinding> onDeleted) {
    var results = kafka.sendToAnyBroker(AclCalls.delete(acls));
    for (int i = 0; i < acls.size(); i++) {
      if (results.get(i).value() && !results.get(i).error().failed()) {
        onDeleted.accept(acls.get(i));
      }
    }
    results.forEach(result -> result.error().check("delete the ACL"));
    await(acls, false);
  }

  /** Waits until the brokers show all these ACLs, or none. */
  public void await(List<AclBinding> acls, boolean exist) {
    var names = acls.stream().map(AclBinding::resourceName).distinct().toList();
    barrier.await(
        AclCalls.describe(null, names.size() == 1 ? names.get(0) : null),
        found -> {
          var shown = new HashSet<>(found.value());
          return found.error().failed()
              || acls.stream().allMatch(acl -> shown.contains(acl.encode()) == exist);
        });
  }
}
