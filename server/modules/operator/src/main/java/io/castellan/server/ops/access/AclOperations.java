package io.castellan.server.ops.access;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclCalls;
import io.castellan.server.kafkaclient.admin.AclQuery;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.ops.OperationException;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.KafkaErrorTranslator;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/** Lists, creates and deletes ACLs. A change returns when the brokers show it. */
public record AclOperations(KafkaClusterClient kafka, ChangeBarrier barrier) {
  public static final String DENIAL_RISK =
      "A denial overrides every ACL that allows the operation. Only super users are exempt.";

  private static final Comparator<AclBinding> ORDER =
      Comparator.comparing(AclBinding::principal)
          .thenComparing(AclBinding::resourceType)
          .thenComparing(AclBinding::resourceName)
          .thenComparing(AclBinding::patternType)
          .thenComparing(AclBinding::operation)
          .thenComparing(AclBinding::permission)
          .thenComparing(AclBinding::host);

  /** Returns ACLs by principal and resource, or nothing if the cluster has no authorizer. */
  public static Optional<List<AclBinding>> list(
      KafkaClusterClient kafka, AclQuery query, Consumer<String> onOmitted) {
    var result = kafka.sendToAnyBroker(AclCalls.describe(query));
    if (result.error().is(ErrorCode.SECURITY_DISABLED)) {
      return Optional.empty();
    }
    KafkaErrorTranslator.check(result.error(), "list ACLs");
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
    kafka.change(admin -> admin.createAcls(acls));
    acls.forEach(acl -> await(acl, true));
  }

  public void delete(AclBinding acl) {
    if (!kafka.ask(admin -> admin.deleteAcl(acl))) {
      throw OperationException.notFound("There is no such ACL. It may have been deleted already.");
    }
    await(acl, false);
  }

  private void await(AclBinding acl, boolean exists) {
    barrier.await(
        AclCalls.describe(AclQuery.exactly(acl)),
        found -> found.error().failed() || found.value().isEmpty() != exists);
  }
}
