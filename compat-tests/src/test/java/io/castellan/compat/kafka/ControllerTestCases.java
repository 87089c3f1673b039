package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;
import static org.apache.kafka.clients.admin.AlterConfigOp.OpType.APPEND;
import static org.apache.kafka.clients.admin.AlterConfigOp.OpType.DELETE;
import static org.apache.kafka.clients.admin.AlterConfigOp.OpType.SET;
import static org.apache.kafka.clients.admin.AlterConfigOp.OpType.SUBTRACT;
import static org.apache.kafka.common.config.ConfigResource.Type.BROKER;
import static org.apache.kafka.common.config.ConfigResource.Type.CLIENT_METRICS;
import static org.apache.kafka.common.config.ConfigResource.Type.GROUP;
import static org.apache.kafka.common.config.ConfigResource.Type.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.jspecify.annotations.Nullable;

/**
 * Sends valid and invalid admin requests to a cluster of controller 1 and brokers 2 and 3, and
 * keeps a transcript of the outcomes. Broker 3 is stopped on the way.
 */
final class ControllerTestCases {
  /** Has no ACLs at first. */
  static final String USER = "alice";

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern ID = Pattern.compile("(?<![\\w-])[\\w-]{21}[AQgw](?![\\w-])");
  private static final Pattern ENTITY = Pattern.compile("(?<=\"entity\":\\[)[^]]*");
  private static final Pattern PORT = Pattern.compile("127\\.0\\.0\\.1:\\d+");

  /** Matches the records whose number and contents do not depend on timing. */
  private static final Pattern RECORD =
      Pattern.compile(
          "\\{\"type\":\"(REMOVE_)?(TOPIC|PARTITION|CONFIG|ACCESS_CONTROL_ENTRY|CLIENT_QUOTA"
              + "|FEATURE_LEVEL)_RECORD\".*");

  private final KafkaCluster cluster;
  private final ApacheCliToolRunner tools;
  private final Admin admin;
  private final Admin controller;
  private final Admin user;
  private final StringBuilder transcript = new StringBuilder();
  private int barriers;

  private ControllerTestCases(
      KafkaCluster cluster, ApacheCliToolRunner tools, Admin admin, Admin controller, Admin user) {
    this.cluster = cluster;
    this.tools = tools;
    this.admin = admin;
    this.controller = controller;
    this.user = user;
  }

  /** Returns the transcript, in which each case starts with a line "? NAME". */
  static String run(KafkaCluster cluster, int scramPort, ApacheCliToolRunner tools)
      throws Exception {
    try (Admin admin = cluster.admin();
        Admin controller =
            Admin.create(Map.of("bootstrap.controllers", cluster.bootstrapControllers()));
        Admin user = ScramClients.admin(scramPort, USER)) {
      ControllerTestCases cases = new ControllerTestCases(cluster, tools, admin, controller, user);
      cases.topics();
      cases.partitions();
      cases.configs(admin, "broker");
      cases.configs(controller, "controller");
      cases.acls(admin, "broker");
      cases.acls(controller, "controller");
      cases.quotas();
      cases.users();
      cases.tokens();
      cases.authorization();
      cases.features();
      cases.brokerLoss();
      cases.metadataLog();
      return cases.transcript.toString();
    }
  }

  private void topics() throws Exception {
    create("valid", assigned("a", List.of(List.of(2, 3), List.of(3, 2))));
    create("one replica", assigned("solo", List.of(List.of(3))));
    create(
        "with configs",
        assigned("b.c", List.of(List.of(2))).configs(Map.of("retention.ms", "5000000")));
    create("existing", new NewTopic("a", 1, (short) 1));
    create("colliding", new NewTopic("b_c", 1, (short) 1));
    for (String name : List.of("bad/name", "..", "x".repeat(250), "__cluster_metadata")) {
      create("named " + name, new NewTopic(name, 1, (short) 1));
    }
    create("no partitions", new NewTopic("x", 0, (short) 1));
    create("too many partitions", new NewTopic("x", 100_000, (short) 1));
    record(
        "validate 10,001 partitions",
        admin
            .createTopics(
                List.of(new NewTopic("x", 10_001, (short) 1)),
                new CreateTopicsOptions().validateOnly(true))
            .all());

    create("no replicas", new NewTopic("x", 1, (short) 0));
    create("too many replicas", new NewTopic("x", 1, (short) 3));
    create("unknown broker", assigned("x", List.of(List.of(2, 9))));
    create("repeated broker", assigned("x", List.of(List.of(2, 2))));
    create("empty assignment", assigned("x", List.of(List.of())));
    create("uneven assignment", assigned("x", List.of(List.of(2), List.of(2, 3))));
    create("gap in assignment", new NewTopic("x", Map.of(0, List.of(2), 2, List.of(3))));
    create("unknown config", new NewTopic("x", 1, (short) 1).configs(Map.of("no.such", "1")));
    create("bad config", new NewTopic("x", 1, (short) 1).configs(Map.of("retention.ms", "soon")));
    record(
        "validate a topic with defaults",
        () -> {
          CreateTopicsResult result =
              admin.createTopics(
                  List.of(new NewTopic("x", Optional.empty(), Optional.empty())),
                  new CreateTopicsOptions().validateOnly(true));
          return result.numPartitions("x").get() + " x " + result.replicationFactor("x").get();
        });
    for (String name : List.of("by-name", "by-id")) {
      create(name, assigned(name, List.of(List.of(2))).configs(Map.of("retention.ms", "-1")));
    }
    awaitBrokers();
    Uuid id =
        requireNonNull(admin.describeTopics(List.of("by-id")).allTopicNames().get().get("by-id"))
            .topicId();
    for (String attempt : List.of("", " again")) {
      record("delete by name" + attempt, admin.deleteTopics(List.of("by-name")).all());
      record(
          "delete by id" + attempt,
          admin.deleteTopics(TopicCollection.ofTopicIds(List.of(id))).all());
    }
    describeTopics("after deletions");
  }

  private void partitions() throws Exception {
    grow("a", NewPartitions.increaseTo(3, List.of(List.of(3, 2))));
    grow("a", NewPartitions.increaseTo(3));
    grow("a", NewPartitions.increaseTo(1));
    grow("a", NewPartitions.increaseTo(5, List.of(List.of(2, 3))));
    grow("a", NewPartitions.increaseTo(4, List.of(List.of(2))));
    grow("a", NewPartitions.increaseTo(4, List.of(List.of(2, 9))));
    grow("missing", NewPartitions.increaseTo(2));
    record(
        "validate new partitions",
        admin
            .createPartitions(
                Map.of("a", NewPartitions.increaseTo(9)),
                new CreatePartitionsOptions().validateOnly(true))
            .all());
    describeTopics("after new partitions");
  }

  private void configs(Admin client, String route) throws Exception {
    transcript.append("? configs through a ").append(route).append('\n');
    ConfigResource topic = new ConfigResource(TOPIC, "a");
    ConfigResource brokers = new ConfigResource(BROKER, "");
    ConfigResource group = new ConfigResource(GROUP, "g");
    ConfigResource metrics = new ConfigResource(CLIENT_METRICS, "m");
    alter(client, topic, SET, "retention.ms", "7000000");
    alter(client, topic, SET, "retention.ms", "7000000");
    alter(client, topic, APPEND, "cleanup.policy", "compact");
    alter(client, topic, SUBTRACT, "cleanup.policy", "delete");
    alter(client, topic, APPEND, "retention.ms", "1");
    alter(client, topic, SET, "retention.ms", "soon");
    alter(client, topic, SET, "min.insync.replicas", "0");
    alter(client, topic, SET, "no.such", "1");
    alter(client, topic, DELETE, "segment.ms", "");
    alter(client, new ConfigResource(TOPIC, "missing"), SET, "retention.ms", "1");
    alter(client, brokers, SET, "log.retention.ms", "8000000");
    alter(client, group, SET, "consumer.session.timeout.ms", "50000");
    alter(client, group, SET, "no.such", "1");
    alter(client, metrics, SET, "interval.ms", "60000");
    alter(client, metrics, SET, "interval.ms", "1");
    awaitBrokers();
    for (ConfigResource resource : List.of(topic, brokers, group, metrics)) {
      record(
          "describe " + resource,
          () ->
              sorted(
                  client.describeConfigs(List.of(resource)).all().get().values().stream()
                      .flatMap(config -> config.entries().stream())
                      .filter(entry -> entry.source().name().startsWith("DYNAMIC"))
                      .map(entry -> entry.name() + "=" + entry.value() + " " + entry.source())));
    }
    alter(client, topic, DELETE, "cleanup.policy", "");
    alter(client, topic, DELETE, "retention.ms", "");
    alter(client, brokers, DELETE, "log.retention.ms", "");
  }

  private void acls(Admin client, String route) throws Exception {
    transcript.append("? ACLs through a ").append(route).append('\n');
    for (AclBinding acl :
        List.of(
            acl(ResourceType.TOPIC, "a", PatternType.LITERAL, "User:bob", "*"),
            acl(ResourceType.TOPIC, "a", PatternType.LITERAL, "User:bob", "*"),
            acl(ResourceType.TOPIC, "a", PatternType.PREFIXED, "User:bob", "192.0.2.1"),
            acl(ResourceType.GROUP, "*", PatternType.LITERAL, "User:*", "*"),
            acl(ResourceType.TOPIC, "", PatternType.LITERAL, "User:bob", "*"),
            acl(ResourceType.TOPIC, "a", PatternType.LITERAL, "bob", "*"),
            acl(ResourceType.TOPIC, "a", PatternType.LITERAL, "User:bob", "192.0.2.0/24"),
            acl(ResourceType.CLUSTER, "other", PatternType.LITERAL, "User:bob", "*"))) {
      record("create " + acl, client.createAcls(List.of(acl)).all());
    }
    awaitBrokers();
    record(
        "describe ACLs",
        () -> sorted(client.describeAcls(AclBindingFilter.ANY).values().get().stream()));
    AclBindingFilter matching =
        new AclBindingFilter(
            new ResourcePatternFilter(ResourceType.TOPIC, "ab", PatternType.MATCH),
            AccessControlEntryFilter.ANY);
    for (AclBindingFilter filter : List.of(matching, matching, AclBindingFilter.ANY)) {
      record(
          "delete " + filter,
          () -> sorted(client.deleteAcls(List.of(filter)).all().get().stream()));
    }
  }

  private void quotas() throws Exception {
    quota(Map.of("user", "bob"), "producer_byte_rate", 1e6);
    quota(Map.of("user", "bob", "client-id", "c"), "request_percentage", 12.5);
    quota(Collections.singletonMap("user", null), "consumer_byte_rate", 1e9);
    quota(Map.of("ip", "192.0.2.1"), "connection_creation_rate", 10.0);
    quota(Map.of("user", "bob"), "producer_byte_rate", 1.5);
    quota(Map.of("user", "bob"), "producer_byte_rate", -1.0);
    quota(Map.of("user", "bob"), "no_such", 1.0);
    quota(Map.of("user", "bob"), "connection_creation_rate", 1.0);
    quota(Map.of("user", "bob", "ip", "192.0.2.1"), "producer_byte_rate", 1.0);
    quota(Map.of("host", "h"), "producer_byte_rate", 1.0);
    quota(Map.of(), "producer_byte_rate", 1.0);
    quota(Map.of("user", "bob"), "consumer_byte_rate", null);
    quota(Map.of("user", "bob"), "producer_byte_rate", null);
    awaitBrokers();
    record(
        "describe quotas",
        () ->
            sorted(
                admin
                    .describeClientQuotas(ClientQuotaFilter.all())
                    .entities()
                    .get()
                    .entrySet()
                    .stream()
                    .map(quota ->
                        new TreeMap<>(quota.getKey().entries()) + "=" + quota.getValue())));
  }

  private void users() throws Exception {
    ScramMechanism sha256 = ScramMechanism.SCRAM_SHA_256;
    alterUsers("add", ScramClients.credential("bob"));
    alterUsers("replace", ScramClients.credential("bob"));
    alterUsers("add twice", ScramClients.credential("eve"), ScramClients.credential("eve"));
    alterUsers("add without a name", ScramClients.credential(""));
    for (int iterations : new int[] {100, 20_000}) {
      alterUsers(
          "add with " + iterations + " iterations",
          new UserScramCredentialUpsertion(
              "eve", new ScramCredentialInfo(sha256, iterations), "x"));
    }
    alterUsers("delete an unknown user", new UserScramCredentialDeletion("eve", sha256));
    alterUsers(
        "delete another mechanism",
        new UserScramCredentialDeletion("bob", ScramMechanism.SCRAM_SHA_512));
    awaitBrokers();
    record(
        "describe users",
        () -> sorted(admin.describeUserScramCredentials().all().get().values().stream()));
    alterUsers("delete", new UserScramCredentialDeletion("bob", sha256));
    awaitBrokers();
    record(
        "describe a deleted user",
        admin.describeUserScramCredentials(List.of("bob")).description("bob"));
  }

  private void tokens() throws Exception {
    record("create a token without a login", admin.createDelegationToken().delegationToken());
    record(
        "create a token for another user",
        user.createDelegationToken(
                new CreateDelegationTokenOptions().owner(new KafkaPrincipal("User", "bob")))
            .delegationToken());
    DelegationToken token =
        user.createDelegationToken(
                new CreateDelegationTokenOptions()
                    .renewers(List.of(new KafkaPrincipal("User", "bob"))))
            .delegationToken()
            .get();
    awaitBrokers();
    Callable<?> describe =
        () ->
            user.describeDelegationToken().delegationTokens().get().stream()
                .map(DelegationToken::tokenInfo)
                .map(info ->
                    List.of(
                        info.owner(),
                        info.tokenRequester(),
                        info.renewers(),
                        info.expiryTimestamp() - info.issueTimestamp(),
                        info.maxTimestamp() - info.issueTimestamp()))
                .toList();
    record("describe tokens", describe);
    // Apache's controller finds tokens in a cache, which it may fill later than the brokers do.
    Await.until(
        "the controller to know the token",
        TIMEOUT,
        () -> user.renewDelegationToken(token.hmac()).expiryTimestamp().get() > 0);
    for (String attempt : List.of("", " that has expired")) {
      record(
          "renew a token" + attempt,
          () -> user.renewDelegationToken(token.hmac()).expiryTimestamp().get() > 0);
      awaitBrokers();
      record(
          "expire a token" + attempt,
          () -> user.expireDelegationToken(token.hmac()).expiryTimestamp().get() > 0);
      awaitBrokers();
    }
    record("describe tokens after the expiry", describe);
  }

  /** The controller must authorize the client, and not the broker that forwards for it. */
  private void authorization() throws Exception {
    AclBinding readA = acl(ResourceType.TOPIC, "a", PatternType.LITERAL, "User:" + USER, "*");
    for (String rights : List.of("without ACLs", "with READ on the topic")) {
      transcript.append("? a user ").append(rights).append('\n');
      record("create a topic", user.createTopics(List.of(new NewTopic("x", 1, (short) 1))).all());
      record("delete a topic", user.deleteTopics(List.of("a")).all());
      record("delete a missing topic", user.deleteTopics(List.of("missing")).all());
      record(
          "add partitions", user.createPartitions(Map.of("a", NewPartitions.increaseTo(9))).all());
      alter(user, new ConfigResource(TOPIC, "a"), SET, "retention.ms", "1");
      alter(user, new ConfigResource(BROKER, ""), SET, "log.retention.ms", "1");
      record("create an ACL", user.createAcls(List.of(readA)).all());
      record(
          "add a user",
          user.alterUserScramCredentials(List.of(ScramClients.credential("eve"))).all());
      record("list reassignments", user.listPartitionReassignments().reassignments());
      record("describe the quorum", user.describeMetadataQuorum().quorumInfo());
      record("unregister a broker", user.unregisterBroker(3).all());
      admin.createAcls(List.of(readA)).all().get();
      awaitBrokers();
    }
  }

  private void features() throws Exception {
    String viaBroker = "--bootstrap-server 127.0.0.1:" + cluster.port(2) + " ";
    String viaController = "--bootstrap-controller " + cluster.bootstrapControllers() + " ";
    feature("no.such", 1, UpgradeType.UPGRADE);
    feature("no.such", 0, UpgradeType.SAFE_DOWNGRADE);
    feature("metadata.version", 99, UpgradeType.UPGRADE);
    feature("metadata.version", 24, UpgradeType.UPGRADE);
    feature("metadata.version", 21, UpgradeType.SAFE_DOWNGRADE);
    feature("metadata.version", 21, UpgradeType.UNSAFE_DOWNGRADE);
    feature("metadata.version", 0, UpgradeType.SAFE_DOWNGRADE);
    feature("group.version", 9, UpgradeType.UPGRADE);
    feature("transaction.version", 1, UpgradeType.SAFE_DOWNGRADE);
    feature("transaction.version", 2, UpgradeType.SAFE_DOWNGRADE);
    for (String command :
        List.of(
            viaBroker + "describe",
            viaBroker + "upgrade --release-version 4.2 --dry-run",
            viaController + "upgrade --release-version 4.2",
            viaController + "describe",
            viaBroker + "disable --feature share.version",
            viaBroker + "downgrade --feature metadata.version=27",
            viaBroker + "upgrade --feature metadata.version=33",
            viaBroker + "describe")) {
      awaitBrokers();
      CliToolResult run = tools.run(ApacheCliTool.FEATURES, command.split(" "));
      record(
          "kafka-features.sh " + command,
          () ->
              run.out().replaceAll("Epoch: \\d+", "").replaceAll("[ \\t]+", " ")
                  + "exit "
                  + run.exitCode());
    }
    ConfigResource brokers = new ConfigResource(BROKER, "");
    alter(admin, brokers, DELETE, "min.insync.replicas", "");
    alter(admin, new ConfigResource(BROKER, "2"), SET, "min.insync.replicas", "2");
    for (Admin client : List.of(admin, controller)) {
      record("describe the cluster", () -> sorted(client.describeCluster().nodes().get().stream()));
      record(
          "describe the quorum",
          () -> {
            QuorumInfo quorum = client.describeMetadataQuorum().quorumInfo().get();
            return List.of(
                quorum.leaderId(),
                sorted(quorum.voters().stream().map(QuorumInfo.ReplicaState::replicaId)),
                sorted(quorum.observers().stream().map(QuorumInfo.ReplicaState::replicaId)),
                quorum.nodes().values());
          });
    }
  }

  private void brokerLoss() throws Exception {
    reassign("a", 0, List.of(3, 2));
    elect(ElectionType.PREFERRED, "a", 0);
    elect(ElectionType.PREFERRED, "a", 0);
    elect(ElectionType.UNCLEAN, "a", 0);
    elect(ElectionType.PREFERRED, "a", 9);
    elect(ElectionType.PREFERRED, "missing", 0);
    reassign("a", 0, List.of(2, 9));
    reassign("a", 0, List.of(2, 2));
    reassign("a", 9, List.of(2));
    reassign("missing", 0, List.of(2));
    reassign("a", 0, List.of());
    reassign("a", 2, List.of(2));
    describeTopics("after elections");

    cluster.stop(3);
    Await.until(
        "broker 3 to be fenced", TIMEOUT, () -> admin.describeCluster().nodes().get().size() == 1);
    describeTopics("without broker 3");
    elect(ElectionType.PREFERRED, "a", 1);
    elect(ElectionType.UNCLEAN, "solo", 0);
    create("on the fenced broker", assigned("x", List.of(List.of(3))));
    create("partly on the fenced broker", assigned("partly", List.of(List.of(3, 2))));
    reassign("b.c", 0, List.of(3));
    record("list reassignments", admin.listPartitionReassignments().reassignments());
    describeTopics("during a reassignment");
    reassign("b.c", 0, List.of());
    record(
        "list reassignments after cancelling", admin.listPartitionReassignments().reassignments());
    record(
        "describe the cluster with fenced brokers",
        () ->
            sorted(
                admin
                    .describeCluster(new DescribeClusterOptions().includeFencedBrokers(true))
                    .nodes()
                    .get()
                    .stream()));

    record("unregister a broker", admin.unregisterBroker(3).all());
    record("unregister it again", admin.unregisterBroker(3).all());
    create("on the unregistered broker", assigned("x", List.of(List.of(2, 3))));
    describeTopics("after unregistering broker 3");
  }

  private void metadataLog() {
    Path segment =
        cluster.directory(1).resolve("logs/__cluster_metadata-0/00000000000000000000.log");
    CliToolResult run =
        tools.run(
            ApacheCliTool.DUMP_LOG, "--cluster-metadata-decoder", "--files", segment.toString());
    assertEquals(0, run.exitCode(), run::err);
    assertFalse(run.out().contains("Error"), run::out);
    Map<String, List<String>> byType =
        RECORD
            .matcher(run.out())
            .results()
            .map(record -> sortEntity(mask(record.group())))
            .sorted()
            .collect(
                Collectors.groupingBy(
                    record -> record.substring(0, record.indexOf(',')),
                    TreeMap::new,
                    Collectors.toList()));
    assertFalse(byType.isEmpty(), run::toString);
    byType.forEach(
        (type, records) -> record("kafka-dump-log.sh " + type, () -> String.join("\n", records)));
  }

  /**
   * Waits until the running brokers have applied every change so far. A broker may show a change in
   * its metadata before it has passed it to its authorizer, so this waits for two later ones.
   */
  private void awaitBrokers() throws Exception {
    for (int round = 0; round < 2; round++) {
      int iterations = 4096 + barriers++;
      ScramCredentialInfo credential =
          new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, iterations);
      admin
          .alterUserScramCredentials(
              List.of(new UserScramCredentialUpsertion("barrier", credential, "x")))
          .all()
          .get();
      EveryBroker.of(admin.describeCluster().nodes().get().stream().map(Node::port).toList())
          .await(
              iterations + " iterations",
              new DescribeUserScramCredentialsRequestData(),
              DescribeUserScramCredentialsResponseData.class,
              response ->
                  response.results().stream()
                      .flatMap(result -> result.credentialInfos().stream())
                      .anyMatch(info -> info.iterations() == iterations));
    }
  }

  private void describeTopics(String when) throws Exception {
    awaitBrokers();
    record(
        "topics " + when,
        () ->
            sorted(
                admin
                    .describeTopics(admin.listTopics().names().get())
                    .allTopicNames()
                    .get()
                    .values()
                    .stream()
                    .flatMap(
                        topic -> topic.partitions().stream().map(p -> describe(topic.name(), p)))));
  }

  private static String describe(String topic, TopicPartitionInfo partition) {
    Function<List<Node>, List<Integer>> ids = nodes -> nodes.stream().map(Node::id).toList();
    return "%s-%d leader %s replicas %s ISR %s ELR %s"
        .formatted(
            topic,
            partition.partition(),
            partition.leader(),
            ids.apply(partition.replicas()),
            ids.apply(partition.isr()),
            ids.apply(partition.elr()));
  }

  private static NewTopic assigned(String name, List<List<Integer>> replicas) {
    return new NewTopic(
        name,
        IntStream.range(0, replicas.size())
            .boxed()
            .collect(Collectors.toMap(i -> i, replicas::get)));
  }

  private static AclBinding acl(
      ResourceType type, String name, PatternType pattern, String principal, String host) {
    return new AclBinding(
        new ResourcePattern(type, name, pattern),
        new AccessControlEntry(principal, host, AclOperation.READ, AclPermissionType.ALLOW));
  }

  private void create(String name, NewTopic topic) {
    record("create a topic: " + name, admin.createTopics(List.of(topic)).all());
  }

  private void grow(String topic, NewPartitions partitions) {
    record(
        "grow " + topic + " to " + partitions,
        admin.createPartitions(Map.of(topic, partitions)).all());
  }

  private void alter(
      Admin client, ConfigResource resource, AlterConfigOp.OpType type, String key, String value) {
    AlterConfigOp op = new AlterConfigOp(new ConfigEntry(key, value), type);
    record(
        type + " " + key + "=" + value + " of " + resource,
        client.incrementalAlterConfigs(Map.of(resource, List.of(op))).all());
  }

  private void quota(Map<String, String> entity, String key, @Nullable Double value) {
    ClientQuotaAlteration quota =
        new ClientQuotaAlteration(
            new ClientQuotaEntity(entity), List.of(new ClientQuotaAlteration.Op(key, value)));
    record(
        "set " + key + "=" + value + " for " + new TreeMap<>(entity),
        admin.alterClientQuotas(List.of(quota)).all());
  }

  private void alterUsers(String name, UserScramCredentialAlteration... changes) {
    record("users: " + name, admin.alterUserScramCredentials(List.of(changes)).all());
  }

  private void feature(String name, int level, UpgradeType type) {
    record(
        type + " " + name + " to " + level,
        admin.updateFeatures(Map.of(name, new FeatureUpdate((short) level, type))).all());
  }

  /** Cancels the reassignment if there are no replicas. */
  private void reassign(String topic, int partition, List<Integer> replicas) {
    Optional<NewPartitionReassignment> target =
        replicas.isEmpty() ? Optional.empty() : Optional.of(new NewPartitionReassignment(replicas));
    record(
        "reassign " + topic + "-" + partition + " to " + replicas,
        admin
            .alterPartitionReassignments(Map.of(new TopicPartition(topic, partition), target))
            .all());
  }

  private void elect(ElectionType type, String topic, int partition) {
    record(
        type + " election of " + topic + "-" + partition,
        admin.electLeaders(type, Set.of(new TopicPartition(topic, partition))).partitions());
  }

  private void record(String name, KafkaFuture<?> result) {
    record(name, () -> result.get());
  }

  private void record(String name, Callable<?> call) {
    Object outcome;
    try {
      outcome = call.call();
    } catch (Exception e) {
      Throwable error = e instanceof ExecutionException ? e.getCause() : e;
      // Apache's message for this one is a dump of the request object.
      outcome = error instanceof ClusterAuthorizationException ? error.getClass() : error;
    }
    transcript.append(mask("? " + name + "\n" + Objects.toString(outcome, "done") + "\n"));
  }

  /** The order of a quota entity's parts has no meaning. */
  private static String sortEntity(String record) {
    return ENTITY
        .matcher(record)
        .replaceAll(parts ->
            Matcher.quoteReplacement(
                sorted(Stream.of(parts.group().split("(?<=}),"))).replace('\n', ',')));
  }

  private static String sorted(Stream<?> items) {
    return items.map(item -> mask(item.toString())).sorted().collect(Collectors.joining("\n"));
  }

  private static String mask(String text) {
    return ID.matcher(PORT.matcher(text).replaceAll("HOST:PORT")).replaceAll("ID");
  }
}
