package io.castellan.server.command;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.TextTable;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.ConfigResource;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.topics.ConfigRisks;
import io.castellan.server.ops.topics.DescribedTopic;
import io.castellan.server.ops.topics.InternalTopics;
import io.castellan.server.ops.topics.ListedTopic;
import io.castellan.server.ops.topics.PartitionTiers;
import io.castellan.server.ops.topics.SizedTopic;
import io.castellan.server.ops.topics.TopicAlteration;
import io.castellan.server.ops.topics.TopicGuard;
import io.castellan.server.ops.topics.TopicOperations;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan topic}. */
@Command(
    name = "topic",
    description = "List, describe, create, alter, trim and delete topics",
    subcommands = {
      TopicCommand.ListTopics.class,
      TopicCommand.Describe.class,
      TopicCommand.Create.class,
      TopicCommand.Alter.class,
      TrimCommand.class,
      TopicCommand.Delete.class
    })
public final class TopicCommand {
  private static final String CONFIG_HELP =
      "A config value, which may have a unit: retention.ms=7d, retention.bytes=10GiB";

  /** Sends one Metadata request, however many topics there are. */
  @Command(name = "list", description = "List all topics, or the given ones")
  static final class ListTopics implements CommandAction {
    @Mixin TopicArguments topics = new TopicArguments();

    @Option(names = "--internal", description = "Include internal topics")
    boolean internal;

    @Option(names = "--sizes", description = "Show the space that each topic takes, largest first")
    boolean sizes;

    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      AdminSession session = options.open(call);
      List<ListedTopic> found =
          topics.find(
              session.kafka(),
              internal,
              name -> {
                if (!topics.regex) {
                  session.fail(topics.absence(name) + ".");
                }
              });
      topics.warnOfWildcards(call.terminal());
      if (sizes) {
        printSizes(session, call.terminal(), found);
      } else {
        session.print(found, () -> table(found).print(call.terminal()));
      }
      return session.finish();
    }

    private static void printSizes(
        AdminSession session, Terminal terminal, List<ListedTopic> found) {
      List<SizedTopic> sized = SizedTopic.fetch(session.kafka(), found, session::fail);
      var table = new TextTable("TOPIC", "PARTITIONS", "REPLICAS", "HEALTH", "SIZE", "ON-DISK");
      for (SizedTopic each : sized) {
        ListedTopic topic = each.topic();
        table.add(
            topic.name(),
            topic.partitions(),
            topic.replicationFactor(),
            AdminSession.word(topic.health()),
            size(each.sizeBytes()),
            size(each.diskBytes()));
      }
      session.print(sized, () -> table.print(terminal));
    }
  }

  @Command(name = "describe", description = "Show topics' config, partitions and offsets")
  static final class Describe implements CommandAction {
    @Mixin TopicArguments topics = new TopicArguments();

    @Option(
        names = "--all-configs",
        description = "Include the config keys that have their default")
    boolean allConfigs;

    @Mixin AdminOptions options = new AdminOptions();

    record Setting(
        String name,
        @Nullable String value,
        @Nullable String readableValue,
        ConfigResource.Source source) {}

    record Result(@JsonUnwrapped DescribedTopic topic, List<Setting> configs) {}

    @Override
    public int run(Invocation call) throws IOException {
      AdminSession session = options.open(call);
      List<ListedTopic> found =
          topics.require(session.kafka(), name -> session.fail(topics.absence(name) + "."));
      for (ListedTopic each : found) {
        var topic =
            DescribedTopic.fetch(
                session.kafka(), each.name(), LocalServerStatusProvider.NONE, session::fail);
        if (topic.partitions().stream()
            .anyMatch(p -> p.startOffset() == null || p.endOffset() == null)) {
          session.fail(
              "Some partitions of "
                  + each.name()
                  + " have no available leader, so their records are not included.");
        }
        List<Setting> configs = configs(session, call.terminal(), each.name());
        if (!each.equals(found.get(0))) {
          session.say("");
        }
        session.print(new Result(topic, configs), () -> print(call.terminal(), topic, configs));
      }
      return session.finish();
    }

    private List<Setting> configs(AdminSession session, Terminal terminal, String topic) {
      try {
        return ConfigResource.topic(topic).describe(session.kafka()).stream()
            .filter(key -> allConfigs || key.source() != ConfigResource.Source.DEFAULT)
            .map(key -> new Setting(key.name(), key.value(), key.readableValue(), key.source()))
            .toList();
      } catch (OperationException e) {
        if (e.kind() == Kind.FORBIDDEN && !allConfigs) {
          terminal.notice(
              "The config of "
                  + topic
                  + " is left out. It needs DescribeConfigs permission on the topic.");
        } else {
          session.fail(e.getMessage());
        }
        return List.of();
      }
    }

    private static void print(Terminal terminal, DescribedTopic topic, List<Setting> configs) {
      var summary = new TextTable("TOPIC", "ID", "HEALTH", "RECORDS", "SIZE");
      summary.add(
          topic.name(),
          topic.id(),
          AdminSession.word(topic.health()),
          topic.records(),
          size(topic.sizeBytes()));
      summary.print(terminal);
      if (!configs.isEmpty()) {
        var table = new TextTable("CONFIG", "VALUE", "SOURCE");
        for (Setting key : configs) {
          table.add(
              key.name(),
              key.readableValue() == null
                  ? key.value()
                  : key.value() + " (" + key.readableValue() + ")",
              AdminSession.word(key.source()));
        }
        terminal.print("");
        table.print(terminal);
      }
      var partitions =
          new TextTable("PARTITION", "LEADER", "REPLICAS", "ISR", "START", "END", "SIZE");
      var remote = new TextTable("PARTITION", "LOCAL-START", "LAST-UPLOADED", "UPLOAD-LAG");
      for (var p : topic.partitions()) {
        partitions.add(
            p.partition(),
            p.leader(),
            ids(p.replicas()),
            ids(p.isr()),
            p.startOffset(),
            p.endOffset(),
            size(p.sizeBytes()));
        PartitionTiers tiers = p.tiers();
        if (tiers != null) {
          remote.add(
              p.partition(),
              tiers.localStartOffset(),
              tiers.lastUploadedOffset(),
              tiers.uploadLag());
        }
      }
      terminal.print("");
      partitions.print(terminal);
      if (topic.tiered()) {
        terminal.print("");
        remote.print(terminal);
      }
    }

    private static String ids(List<Integer> brokers) {
      return brokers.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
  }

  @Command(name = "create", description = "Create topics")
  static final class Create implements CommandAction {
    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "The names of the topics")
    Set<String> names = new LinkedHashSet<>();

    @Option(
        names = {"-p", "--partitions"},
        paramLabel = "N",
        description = "The number of partitions (default: the broker's num.partitions)")
    @Nullable Integer partitions;

    @Option(
        names = {"-r", "--replicas", "--replication-factor"},
        paramLabel = "N",
        description =
            "The replicas of each partition (default: the broker's default.replication.factor)")
    @Nullable Short replicas;

    @Option(
        names = {"-c", "--config"},
        paramLabel = "KEY=VALUE",
        description = CONFIG_HELP)
    List<String> config = new ArrayList<>();

    @Option(
        names = "--if-not-exists",
        description = "Leave an existing topic as it is, and succeed")
    boolean ifNotExists;

    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      names.forEach(TopicArguments::checkName);
      AdminOptions.require(partitions == null || partitions > 0, "--partitions must be 1 or more");
      AdminOptions.require(replicas == null || replicas > 0, "--replicas must be 1 or more");
      Map<String, String> plain = parseConfig(config);
      ConfigRisks.doubts(plain, null).forEach(call.terminal()::notice);
      AdminSession session = options.open(call);
      for (String name : names) {
        try {
          if (InternalTopics.isBrokers(name)) { // It would not get the config that its owner needs.
            TopicGuard.REMOTE.check(session.kafka(), name, "create");
          }
          create(session, name, plain);
        } catch (OperationException e) {
          session.failed(name, e);
        }
      }
      return session.finishChanges();
    }

    private void create(AdminSession session, String name, Map<String, String> plain) {
      try {
        operations(session).create(name, partitions, replicas, plain);
        session.changed("Created", "topic", name);
      } catch (OperationException e) {
        if (!ifNotExists || e.kind() != Kind.CONFLICT) {
          throw e;
        }
        operations(session).requireUsable(name);
        session.unchanged(name, "Topic " + name + " already exists");
      }
    }
  }

  @Command(name = "alter", description = "Change topics' config, or add partitions")
  static final class Alter implements CommandAction {
    @Mixin TopicArguments topics = new TopicArguments();

    @Option(
        names = {"-p", "--partitions"},
        paramLabel = "N",
        description = "The new total number of partitions")
    @Nullable Integer partitions;

    @Option(
        names = {"-c", "--config"},
        paramLabel = "KEY=VALUE",
        description = CONFIG_HELP)
    List<String> config = new ArrayList<>();

    @Option(
        names = "--delete-config",
        paramLabel = "KEY",
        split = ",",
        description = "Return a key to the broker's default")
    Set<String> deleted = new LinkedHashSet<>();

    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      List<ConfigEdit> edits = edits();
      AdminSession session = options.open(call);
      List<TopicAlteration> plans = new ArrayList<>();
      for (ListedTopic topic :
          topics.require(
              session.kafka(), name -> session.absent(false, name, topics.absence(name)))) {
        plans.add(
            TopicAlteration.plan(session.kafka(), TopicGuard.REMOTE, topic, partitions, edits));
      }
      var table = new TextTable("TOPIC", "SETTING", "FROM", "TO");
      Set<String> risks = new LinkedHashSet<>();
      Set<String> changed = new LinkedHashSet<>();
      for (TopicAlteration plan : plans) {
        for (TopicAlteration.Step step : plan.steps()) {
          table.add(plan.topic(), step.setting(), step.from(), step.to());
          changed.add(plan.topic());
        }
        risks.addAll(plan.risks());
      }
      if (!changed.isEmpty()) {
        session.preview(table);
      }
      plans.stream()
          .flatMap(plan -> plan.doubts().stream())
          .distinct()
          .forEach(call.terminal()::notice);
      if (!risks.isEmpty()) {
        risks.forEach(call.terminal()::notice);
        session.confirm(confirmation, "alter " + AdminSession.subject("topic", changed));
      }
      for (TopicAlteration plan : plans) {
        if (changed.contains(plan.topic())) {
          session.change("Altered", "topic", plan.topic(), () -> plan.apply(operations(session)));
        } else {
          session.unchanged(plan.topic(), "Topic " + plan.topic() + " already has these settings");
        }
      }
      return session.finishChanges();
    }

    private List<ConfigEdit> edits() {
      List<ConfigEdit> edits = new ArrayList<>();
      Map<String, String> plain = parseConfig(config);
      plain.forEach((key, value) -> edits.add(new ConfigEdit(key, value)));
      for (String key : deleted) {
        AdminOptions.require(!plain.containsKey(key), key + " cannot be both set and deleted");
        edits.add(new ConfigEdit(key, null));
      }
      AdminOptions.require(
          partitions != null || !edits.isEmpty(), "Give --config, --delete-config or --partitions");
      return edits;
    }
  }

  @Command(name = "delete", description = "Delete topics and their records")
  static final class Delete implements CommandAction {
    @Mixin TopicArguments topics = new TopicArguments();

    @Option(names = "--if-exists", description = "Succeed if a topic does not exist")
    boolean ifExists;

    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      AdminSession session = options.open(call);
      KafkaClusterClient kafka = session.kafka();
      List<ListedTopic> found =
          topics.require(kafka, name -> session.absent(ifExists, name, topics.absence(name)));
      topics.warnOfWildcards(call.terminal());
      List<String> names = found.stream().map(ListedTopic::name).toList();
      names.forEach(name -> TopicGuard.REMOTE.check(kafka, name, "delete"));
      if (!names.isEmpty()) {
        session.preview(table(found));
        for (String name : names) {
          String alsoLost = TopicGuard.REMOTE.alsoLost(kafka, name);
          if (!alsoLost.isEmpty()) {
            call.terminal().notice("Deleting " + name + " deletes its records." + alsoLost);
          }
        }
        session.confirm(
            confirmation, "delete " + AdminSession.subject("topic", names) + " with all records");
      }
      for (String name : names) {
        session.change("Deleted", "topic", name, () -> operations(session).delete(name));
      }
      return session.finishChanges();
    }
  }

  /** Returns the values of {@code -c} without their units. */
  private static Map<String, String> parseConfig(List<String> entries) {
    Map<String, String> config = new LinkedHashMap<>();
    for (String entry : entries) {
      String[] parts = entry.split("=", 2);
      String key = parts[0].strip();
      AdminOptions.require(parts.length == 2 && !key.isEmpty(), "--config requires KEY=VALUE");
      String earlier = config.put(key, parts[1]);
      AdminOptions.require(
          earlier == null || earlier.equals(parts[1]),
          key
              + " is given twice. Give it once, and a list with commas, as in cleanup.policy=compact,delete");
    }
    return AdminOptions.valid(() -> TopicOperations.withoutUnits(config));
  }

  private static @Nullable String size(@Nullable Long bytes) {
    return bytes == null ? null : NumberAndTimeFormatter.bytes(bytes);
  }

  private static TopicOperations operations(AdminSession session) {
    return new TopicOperations(session.kafka(), session.barrier());
  }

  private static TextTable table(List<ListedTopic> topics) {
    var table = new TextTable("TOPIC", "PARTITIONS", "REPLICAS", "HEALTH");
    for (ListedTopic topic : topics) {
      table.add(
          topic.name(),
          topic.partitions(),
          topic.replicationFactor(),
          AdminSession.word(topic.health()));
    }
    return table;
  }
}
