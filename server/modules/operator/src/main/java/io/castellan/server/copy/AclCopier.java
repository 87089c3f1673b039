package io.castellan.server.copy;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.copy.core.TopicAcls;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.AclCalls;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.function.Predicate;

/** Reads a cluster's ACLs, and adds them to another's. */
public final class AclCopier {
  private static final int ACLS_PER_REQUEST = 1_000;

  private AclCopier() {}

  /** Returns all ACLs but those that name a topic that is not chosen. */
  public static List<AclCreation> read(
      ClusterClient client, Predicate<String> topics, String side) {
    return TopicAcls.withoutOtherTopics(
        client
            .sendToAnyBroker(AclCalls.describe(null, null))
            .orThrow("read the ACLs of the " + side),
        topics);
  }

  /**
   * Creates those that the target lacks. Denials go first, so that nothing is allowed for a moment.
   */
  public static void add(ClusterClient target, List<AclCreation> acls, CopyReport report) {
    List<AclCreation> missing = new ArrayList<>(acls);
    missing.removeAll(new HashSet<>(read(target, topic -> true, "target")));
    missing.sort(Comparator.comparingInt(AclCreation::permissionType));
    for (List<AclCreation> some : RequestBatches.of(missing, ACLS_PER_REQUEST)) {
      var results = target.sendToAnyBroker(AclCalls.create(some));
      for (int i = 0; i < results.size(); i++) {
        String acl = some.get(i).principal() + " for " + some.get(i).resourceName();
        results.get(i).check("create the ACL of " + acl + " in the target");
      }
    }
    if (!missing.isEmpty()) {
      report.line("Added " + count(missing.size(), "ACL") + ".");
    }
  }
}
