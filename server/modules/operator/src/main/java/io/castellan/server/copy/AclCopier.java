package io.castellan.server.copy;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.kafka.protocol.message.CreateAcls;
import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.kafka.protocol.message.DescribeAcls;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.RequestBatches;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.function.Predicate;

/** Reads a cluster's ACLs, and adds them to another's. */
public final class AclCopier {
  private static final byte ANY = 1;
  private static final byte TOPIC = 2;
  private static final byte LITERAL = 3;
  private static final int ACLS_PER_REQUEST = 1_000;

  private AclCopier() {}

  /** Returns all ACLs but those that name a topic that is not chosen. */
  public static List<AclCreation> read(
      ClusterClient client, Predicate<String> topics, String side) {
    var response =
        client.sendToAnyBroker(
            KafkaCall.of(
                    new DescribeAcls.Request(ANY, null, ANY, null, null, ANY, ANY),
                    DescribeAcls.Response.class)
                .since(1));
    ClusterException.check(
        response.errorCode(), response.errorMessage(), "read the ACLs of the " + side);
    List<AclCreation> acls = new ArrayList<>();
    for (var resource : response.resources()) {
      String name = resource.resourceName();
      if (resource.resourceType() != TOPIC
          || resource.patternType() != LITERAL
          || name.equals("*")
          || topics.test(name)) {
        resource
            .acls()
            .forEach(
                acl ->
                    acls.add(
                        new AclCreation(
                            resource.resourceType(),
                            name,
                            resource.patternType(),
                            acl.principal(),
                            acl.host(),
                            acl.operation(),
                            acl.permissionType())));
      }
    }
    return acls;
  }

  /**
   * Creates those that the target lacks. Denials go first, so that nothing is allowed for a moment.
   */
  public static void add(ClusterClient target, List<AclCreation> acls, CopyReport report) {
    List<AclCreation> missing = new ArrayList<>(acls);
    missing.removeAll(new HashSet<>(read(target, topic -> true, "target")));
    missing.sort(Comparator.comparing(AclCreation::permissionType));
    for (List<AclCreation> some : RequestBatches.of(missing, ACLS_PER_REQUEST)) {
      var results =
          target
              .sendToAnyBroker(
                  KafkaCall.of(new CreateAcls.Request(some), CreateAcls.Response.class).since(1))
              .results();
      for (int i = 0; i < results.size(); i++) {
        ClusterException.check(
            results.get(i).errorCode(),
            results.get(i).errorMessage(),
            "create the ACL of "
                + some.get(i).principal()
                + " for "
                + some.get(i).resourceName()
                + " in the target");
      }
    }
    if (!missing.isEmpty()) {
      report.line("Added " + count(missing.size(), "ACL") + ".");
    }
  }
}
