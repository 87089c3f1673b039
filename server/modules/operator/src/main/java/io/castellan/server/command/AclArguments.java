package io.castellan.server.command;

import static io.castellan.server.command.AdminOptions.require;

import io.castellan.server.config.ConfigException;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclBinding.Operation;
import io.castellan.server.kafkaclient.admin.AclBinding.PatternType;
import io.castellan.server.kafkaclient.admin.AclBinding.Permission;
import io.castellan.server.kafkaclient.admin.AclBinding.ResourceType;
import io.castellan.server.ops.access.AclNames;
import io.castellan.server.ops.access.AclRules;
import io.castellan.server.ops.access.NewAcls;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options that describe ACLs to create, or select those to list or delete. */
final class AclArguments {
  static final int MAX_ACLS = 200_000;

  @Option(
      names = "--principal",
      paramLabel = "NAME",
      description =
          "Principals such as User:alice, or only alice,bob. Creates ACLs that allow, and selects both kinds")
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

  /** Returns a sentence for each list that could also be one name. Call it before the split. */
  List<String> ambiguousLists() {
    return Stream.concat(groups.stream(), transactionalIds.stream())
        .filter(text -> AclNames.split(text).size() > 1)
        .map(text -> "'" + text + "' is taken as a list. For a comma within a name, write \\,")
        .toList();
  }

  /** Splits the lists of the command line. A file has YAML's lists instead. */
  AclArguments splitLists() {
    rewrite(AclNames::splitPrincipals, List.of(principals, allowed, denied));
    rewrite(
        text -> text.equals("*") ? List.of(text) : AclNames.splitPrincipals(text), List.of(owners));
    rewrite(AclNames::split, List.of(hosts, topics, groups, transactionalIds, tokens));
    return this;
  }

  /**
   * Turns the options into the names that they select. One that an ACL has stays as it is, so that
   * an ACL with a mistaken name can be deleted.
   */
  void resolve(List<AclBinding> stored) {
    Set<String> names = new HashSet<>();
    stored.forEach(acl -> names.addAll(List.of(acl.principal(), acl.host(), acl.resourceName())));
    rewrite(
        text ->
            text.equals("*") || names.contains(principal(text))
                ? List.of(text)
                : AclNames.splitPrincipals(text).stream().map(AclNames::principal).toList(),
        List.of(principals, allowed, denied, owners));
    rewrite(unlessIn(names, AclNames::host), List.of(hosts));
    Map.of(
            ResourceType.TOPIC, topics,
            ResourceType.GROUP, groups,
            ResourceType.TRANSACTIONAL_ID, transactionalIds,
            ResourceType.DELEGATION_TOKEN, tokens)
        .forEach((type, values) ->
            rewrite(unlessIn(names, name -> AclNames.resource(type, name)), List.of(values)));
  }

  private static Function<String, List<String>> unlessIn(
      Set<String> names, UnaryOperator<String> read) {
    return text ->
        names.contains(text) ? List.of(text) : AclNames.split(text).stream().map(read).toList();
  }

  private static void rewrite(Function<String, List<String>> read, List<List<String>> options) {
    for (List<String> values : options) {
      List<String> given = List.copyOf(values);
      values.clear();
      given.forEach(text -> values.addAll(AdminOptions.valid(() -> read.apply(text))));
    }
  }

  /** Returns the principals and resources that are named, and that none of these ACLs has. */
  List<String> unmatched(List<AclBinding> acls) {
    Set<String> names = new LinkedHashSet<>();
    Stream.of(principals, allowed, denied)
        .flatMap(List::stream)
        .forEach(name -> names.add(principal(name)));
    resources().forEach(resource -> names.add(resource.name()));
    acls.forEach(acl -> names.removeAll(List.of(acl.principal(), acl.resourceName())));
    return List.copyOf(names);
  }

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
        resources.stream().noneMatch(each -> each.name().matches(".*[^\\\\]\\*")),
        "A * within a name is not a wildcard. Leave it out, and use --prefix");
    for (String name : operations) {
      require(
          resources.stream().anyMatch(each -> AclRules.applies(operation(name), each.type())),
          "The operation " + name + " applies to none of these resources");
    }
    double combinations =
        (double) (principals.size() + allowed.size() + denied.size())
            * Math.max(1, hosts.size())
            * resources.size();
    require(combinations <= MAX_ACLS, "These lists make more than " + MAX_ACLS + " ACLs");
    Set<AclBinding> acls = new LinkedHashSet<>();
    for (Resource resource : resources) {
      Stream.concat(principals.stream(), allowed.stream())
          .forEach(name -> acls.addAll(bindings(name, Permission.ALLOW, resource)));
      denied.forEach(name -> acls.addAll(bindings(name, Permission.DENY, resource)));
    }
    return List.copyOf(acls);
  }

  private List<AclBinding> bindings(String name, Permission permission, Resource resource) {
    ResourceType type = resource.type();
    List<Operation> effective =
        operationsOn(type).stream().filter(each -> AclRules.applies(each, type)).toList();
    require(
        !effective.isEmpty(), "None of these operations applies to a " + AdminSession.word(type));
    List<AclBinding> acls = new ArrayList<>();
    for (String host : hosts.isEmpty() ? List.of("*") : hosts) {
      acls.addAll(
          AdminOptions.valid(() ->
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

  /** Refuses what is wrong whatever ACLs the cluster has. */
  void checkFilter() {
    resources();
    operations.forEach(AclArguments::operation);
  }

  /**
   * Returns the test for the ACLs that match every kind of option that is given.
   *
   * @param covering whether a resource also selects the prefixes and wildcards that apply to it
   */
  Predicate<AclBinding> filter(boolean covering) {
    List<Resource> resources = resources();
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
    owners.forEach(name ->
        all.add(
            new Resource(ResourceType.USER, pattern, name.equals("*") ? name : principal(name))));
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
    return AclNames.withType(name);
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
