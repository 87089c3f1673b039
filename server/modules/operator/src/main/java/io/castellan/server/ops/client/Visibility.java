package io.castellan.server.ops.client;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclCalls;
import io.castellan.server.kafkaclient.admin.TransactionCalls;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Finds out whether listings hide anything from a user. A broker leaves out what the user may not
 * describe, and does not say so. This therefore asks for a name of each ACL, and for one of none.
 */
public final class Visibility {
  private Visibility() {}

  public static boolean seesAllTopics(KafkaClusterClient kafka) {
    return seesAll(
        kafka,
        AclBinding.ResourceType.TOPIC,
        names ->
            kafka.metadata(names).topics().stream()
                .noneMatch(
                    topic -> topic.errorCode() == ErrorCode.TOPIC_AUTHORIZATION_FAILED.code()));
  }

  public static boolean seesAllTransactions(KafkaClusterClient kafka) {
    return seesAll(
        kafka,
        AclBinding.ResourceType.TRANSACTIONAL_ID,
        ids ->
            kafka.sendToAnyBroker(TransactionCalls.describe(ids)).stream()
                .noneMatch(state ->
                    state.errorCode() == ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code()));
  }

  private static boolean seesAll(
      KafkaClusterClient kafka, AclBinding.ResourceType type, Predicate<List<String>> mayDescribe) {
    if (!kafka.supports(ApiKey.DESCRIBE_ACLS)) {
      return mayDescribe.test(List.of(UUID.randomUUID().toString()));
    }
    var acls = kafka.sendToAnyBroker(AclCalls.describe(type, null));
    if (acls.error().failed()) {
      return acls.error().is(ErrorCode.SECURITY_DISABLED);
    }
    String other = UUID.randomUUID().toString();
    Set<String> names = new HashSet<>(List.of(other));
    acls.value()
        .forEach(acl ->
            names.add(
                acl.resourceName()
                    + (acl.resourcePatternType() == AclBinding.PatternType.PREFIXED.code()
                        ? other
                        : "")));
    return mayDescribe.test(List.copyOf(names));
  }
}
