package io.castellan.server.copy.core;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.kafkaclient.admin.AclBinding;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds the ACLs that apply to a topic. */
public final class TopicAcls {
  private static final byte TOPIC = AclBinding.ResourceType.TOPIC.code();
  private static final byte LITERAL = AclBinding.PatternType.LITERAL.code();

  private final Map<String, List<AclCreation>> byName;

  public TopicAcls(List<AclCreation> acls) {
    byName =
        acls.stream()
            .filter(TopicAcls::isForTopics)
            .collect(Collectors.groupingBy(AclCreation::resourceName));
  }

  public static boolean isForTopics(AclCreation acl) {
    return acl.resourceType() == TOPIC;
  }

  public static boolean isDenial(AclCreation acl) {
    return acl.permissionType() == AclBinding.Permission.DENY.code();
  }

  /** Returns all ACLs but those that name a topic that is not chosen. */
  public static List<AclCreation> withoutOtherTopics(
      List<AclCreation> acls, Predicate<String> chosen) {
    return acls.stream()
        .filter(acl ->
            !isForTopics(acl)
                || acl.resourcePatternType() != LITERAL
                || acl.resourceName().equals("*")
                || chosen.test(acl.resourceName()))
        .toList();
  }

  public static String describe(AclCreation acl) {
    AclBinding binding = AclBinding.of(acl);
    return binding == null ? acl.toString() : binding.describe();
  }

  /** Returns the literal, prefixed and wildcard ACLs of a topic, each as one for it alone. */
  public List<AclCreation> of(String topic) {
    return of(topic, topic);
  }

  /** Returns the same for another name. */
  public List<AclCreation> of(String topic, String newName) {
    return Stream.concat(
            Stream.of("*"),
            IntStream.rangeClosed(1, topic.length()).mapToObj(length -> topic.substring(0, length)))
        .flatMap(name -> byName.getOrDefault(name, List.of()).stream())
        .filter(acl ->
            acl.resourcePatternType() == LITERAL
                ? acl.resourceName().equals(topic) || acl.resourceName().equals("*")
                : topic.startsWith(acl.resourceName()))
        .map(acl ->
            new AclCreation(
                TOPIC,
                newName,
                LITERAL,
                acl.principal(),
                acl.host(),
                acl.operation(),
                acl.permissionType()))
        .distinct()
        .toList();
  }

  /** Returns whether an ACL for one topic is in effect, by itself or through a pattern. */
  public boolean covers(AclCreation acl) {
    return isForTopics(acl) && of(acl.resourceName()).contains(acl);
  }
}
