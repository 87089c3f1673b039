package io.castellan.server.command;

import static io.castellan.server.command.AdminOptions.require;

import io.castellan.server.config.ConfigException;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclBinding.Operation;
import io.castellan.server.kafkaclient.admin.AclBinding.PatternType;
import io.castellan.server.kafkaclient.admin.AclBinding.Permission;
import io.castellan.server.kafkaclient.admin.AclBinding.ResourceType;
import io.castellan.server.ops.access.AclRules;
import io.castellan.server.ops.access.NewAcls;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options that describe ACLs to create, or select those to list or delete. */
final class AclArguments {
  @Option(
      names = "--principal",
      paramLabel = "NAME",
      description =
          "A principal such as User:alice, or only alice. Creates ACLs that allow, and selects both kinds")
  List<String> principals = new ArrayList<>();

  @Option(
      names = "--allow-principal",
      paramLabel = "NAME",
      description = "A principal that is allowed")
  List<String> allowed = new ArrayList<>();

  @Option(
      names = "--deny-principal",
      paramLabel = "NAME",
      description = "A principal that is denied")
  List<String> denied = new ArrayList<>();

  @Option(
      names = "--host",
      paramLabel = "ADDRESS",
      description = "The client's IP address or CIDR range (default: any)")
  List<String> hosts = new ArrayList<>();

  @Option(
      names = "--operation",
      paramLabel = "NAME",
      split = ",",
      description = "Such as read, write, describe, alter-configs or all")
  List<String> operations = new ArrayList<>();

  @Option(
      names = "--producer",
      description =
          "Write, describe and create on the topics; write and describe on the transactional ids")
  boolean producer;

  @Option(names = "--consumer", description = "Read and describe on the topics; read on the groups")
  boolean consumer;

  @Option(names = "--topic", paramLabel = "TOPIC", description = "A topic, or * for all")
  List<String> topics = new ArrayList<>();

  @Option(names = "--group", paramLabel = "GROUP", description = "A group, or * for all")
  List<String> groups = new ArrayList<>();

  @Option(
      names = "--transactional-id",
      paramLabel = "ID",
      description = "A transactional id, or * for all")
  List<String> transactionalIds = new ArrayList<>();

  @Option(names = "--cluster", description = "The cluster itself")
  boolean cluster;

  @Option(
      names = "--delegation-token",
      paramLabel = "ID",
      description = "A delegation token, or * for all")
  List<String> tokens = new ArrayList<>();

  @Option(
      names = "--user-principal",
      paramLabel = "NAME",
      description = "The owner of delegation tokens, such as User:alice")
  List<String> owners = new ArrayList<>();

  @Option(names = "--prefix", description = "Take the resources' names as prefixes")
  boolean prefix;

  private record Resource(ResourceType type, PatternType pattern, String name) {}

  /** Returns each combination of principal, host, resource and operation that has an effect. */
  List<AclBinding> bindings() {
    List<Resource> resources = resources();
    require(hasPrincipal(), "Give --principal or --deny-principal");
    require(!resources.isEmpty(), "Give a resource, such as --topic, --group or --cluster");
    require(hasOperation(), "Give --operation, --producer or --consumer");
    require(!producer || !topics.isEmpty(), "--producer needs --topic");
    require(
        !consumer || (!topics.isEmpty() && !groups.isEmpty()),
        "--consumer needs --topic and --group");
    require(
        resources.stream().noneMatch(each -> each.name().matches(".+\\*")),
        "A * within a name is not a wildcard. Leave it out, and use --prefix");
    topics.stream().filter(topic -> !topic.equals("*")).forEach(TopicArguments::checkName);
    for (String name : operations) {
      require(
          resources.stream().anyMatch(each -> AclRules.applies(operation(name), each.type())),
          "The operation " + name + " applies to none of these resources");
    }
    Set<AclBinding> acls = new LinkedHashSet<>();
    for (Resource resource : resources) {
      Stream.concat(principals.stream(), allowed.stream())
          .forEach(name -> acls.addAll(bindings(name, Permission.ALLOW, resource)));
      denied.forEach(name -> acls.addAll(bindings(name, Permission.DENY, resource)));
    }
    return List.copyOf(acls);
  }

  private List<AclBinding> bindings(String name, Permission permission, Resource resource) {
    // Brokers store any principal, and an ACL that matches no one would allow or deny nothing.
    require(
        principal(name).matches("(?s)(?!USER:)[A-Z]\\w*:.*"),
        "A principal with a colon starts with its type, which is case-sensitive, as in User:alice");
    require(
        !principal(name).matches("User:.+\\*"),
        "A * within a principal is not a wildcard. Name each user, or all with *");
    ResourceType type = resource.type();
    List<Operation> effective =
        operationsOn(type).stream().filter(each -> AclRules.applies(each, type)).toList();
    require(
        !effective.isEmpty(), "None of these operations applies to a " + AdminSession.word(type));
    List<AclBinding> acls = new ArrayList<>();
    for (String text : hosts.isEmpty() ? List.of("*") : hosts) {
      String host = AclRules.host(text);
      require(host != null, "--host must be an IP address, a CIDR range or *, not " + text);
      acls.addAll(
          AdminOptions.valid(
                  () ->
                      new NewAcls(
                          principal(name),
                          host,
                          permission,
                          effective,
                          type,
                          resource.pattern(),
                          resource.name()))
              .bindings());
    }
    return acls;
  }

  boolean selectsAll() {
    return !hasPrincipal() && !hasOperation() && hosts.isEmpty() && resources().isEmpty();
  }

  /**
   * Returns the test for the ACLs that match every kind of option that is given.
   *
   * @param covering whether a resource also selects the prefixes and wildcards that apply to it
   */
  Predicate<AclBinding> filter(boolean covering) {
    List<Resource> resources = resources();
    operations.forEach(AclArguments::operation);
    return acl ->
        (!hasPrincipal() || matchesPrincipal(acl))
            && (!hasOperation() || operationsOn(acl.resourceType()).contains(acl.operation()))
            && (hosts.isEmpty()
                || hosts.contains(acl.host())
                || hosts.stream().anyMatch(host -> acl.host().equals(AclRules.host(host))))
            && (resources.isEmpty()
                || resources.stream().anyMatch(each -> matches(acl, each, covering && !prefix)));
  }

  private boolean matchesPrincipal(AclBinding acl) {
    List<String> ofKind = acl.permission() == Permission.ALLOW ? allowed : denied;
    return Stream.concat(principals.stream(), ofKind.stream())
        .anyMatch(name -> principal(name).equals(acl.principal()));
  }

  private static boolean matches(AclBinding acl, Resource resource, boolean covering) {
    return acl.resourceType() == resource.type()
        && (covering
            ? AclRules.covers(acl, resource.name())
            : acl.patternType() == resource.pattern()
                && acl.resourceName().equals(resource.name()));
  }

  private boolean hasPrincipal() {
    return !principals.isEmpty() || !allowed.isEmpty() || !denied.isEmpty();
  }

  private boolean hasOperation() {
    return producer || consumer || !operations.isEmpty();
  }

  private List<Resource> resources() {
    PatternType pattern = prefix ? PatternType.PREFIXED : PatternType.LITERAL;
    List<Resource> all = new ArrayList<>();
    topics.forEach(name -> all.add(new Resource(ResourceType.TOPIC, pattern, name)));
    groups.forEach(name -> all.add(new Resource(ResourceType.GROUP, pattern, name)));
    transactionalIds.forEach(
        id -> all.add(new Resource(ResourceType.TRANSACTIONAL_ID, pattern, id)));
    tokens.forEach(id -> all.add(new Resource(ResourceType.DELEGATION_TOKEN, pattern, id)));
    owners.forEach(
        name ->
            all.add(
                new Resource(
                    ResourceType.USER, pattern, name.equals("*") ? name : principal(name))));
    require(!prefix || !all.isEmpty(), "--prefix needs a resource with a name, such as --topic");
    if (cluster) {
      all.add(new Resource(ResourceType.CLUSTER, PatternType.LITERAL, NewAcls.CLUSTER_NAME));
    }
    return all;
  }

  private Set<Operation> operationsOn(ResourceType type) {
    Set<Operation> all = EnumSet.noneOf(Operation.class);
    operations.forEach(name -> all.add(operation(name)));
    all.addAll(producer ? AclRules.ofProducer(type) : Set.of());
    all.addAll(consumer ? AclRules.ofConsumer(type) : Set.of());
    return all;
  }

  private static String principal(String name) {
    return name.contains(":") ? name : "User:" + name;
  }

  /** Also takes Apache's spelling, such as {@code DescribeConfigs}. */
  private static Operation operation(String name) {
    String letters = name.replace("-", "").replace("_", "");
    for (Operation each : Operation.values()) {
      if (each.name().replace("_", "").equalsIgnoreCase(letters)) {
        return each;
      }
    }
    throw new ConfigException(
        "Unknown operation '"
            + name
            + "'. Use "
            + Stream.of(Operation.values())
                .map(AdminSession::word)
                .collect(Collectors.joining(", ")));
  }
}
