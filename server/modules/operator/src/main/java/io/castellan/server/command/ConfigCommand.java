package io.castellan.server.command;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.TextTable;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.ops.brokers.BrokerConfigChange;
import io.castellan.server.ops.brokers.BrokerConfigKeys;
import io.castellan.server.ops.brokers.BrokerSetting;
import io.castellan.server.ops.client.ConfigResource;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan config}. */
@Command(
    name = "config",
    description = "List, set and delete the brokers' configs",
    subcommands = {
      ConfigCommand.ListConfigs.class,
      ConfigCommand.SetConfigs.class,
      ConfigCommand.Delete.class
    })
public final class ConfigCommand {
  @Command(
      name = "list",
      description = "List the keys that are set, or the given ones, with each value's source")
  static final class ListConfigs implements CommandAction {
    @Parameters(paramLabel = "KEY", description = "The keys to show")
    Set<String> keys = new LinkedHashSet<>();

    @Option(names = "--all", description = "Include the keys that have their default")
    boolean all;

    @Mixin BrokerArguments brokers = new BrokerArguments();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      keys.forEach(key -> AdminOptions.valid(() -> BrokerConfigKeys.checked(key)));
      AdminSession session = options.open(call);
      List<BrokerSetting> settings =
          BrokerSetting.fetch(session.kafka(), brokers.running(session), session::fail);
      List<String> known = settings.stream().map(BrokerSetting::name).distinct().toList();
      keys.stream()
          .filter(key -> !known.isEmpty() && !known.contains(key))
          .forEach(key -> session.fail(BrokerConfigKeys.absence(key, known)));
      List<BrokerSetting> shown =
          settings.stream()
              .filter(each ->
                  keys.isEmpty()
                      ? all || each.source() != ConfigResource.Source.DEFAULT
                      : keys.contains(each.name()))
              .toList();
      session.print(shown, () -> table(shown).print(call.terminal()));
      return session.finish();
    }

    /** Brokers that agree share a row, so that one that differs stands out. */
    private static TextTable table(List<BrokerSetting> settings) {
      record Row(String key, String source, String value) {}
      Map<Row, List<String>> rows = new LinkedHashMap<>();
      for (BrokerSetting each : settings) {
        rows.computeIfAbsent(
                new Row(each.name(), AdminSession.word(each.source()), each.describe()),
                row -> new ArrayList<>())
            .add(Integer.toString(each.broker()));
      }
      var table = new TextTable("KEY", "BROKERS", "SOURCE", "VALUE");
      rows.forEach((row, ids) -> table.add(row.key, String.join(",", ids), row.source, row.value));
      return table;
    }
  }

  @Command(
      name = "set",
      description =
          "Set keys for some brokers, or their default for all. The value overrides server.properties, also after a restart")
  static final class SetConfigs implements CommandAction {
    @Parameters(
        paramLabel = "KEY=VALUE",
        arity = "1..*",
        description = "A value may have a unit: log.retention.ms=7d, message.max.bytes=8MiB")
    List<String> settings = new ArrayList<>();

    @Option(
        names = "--force",
        description = "Accept keys that the brokers do not list, such as a plug-in's")
    boolean force;

    @Mixin Change change = new Change();

    @Override
    public int run(Invocation call) throws IOException {
      List<ConfigEdit> edits = new ArrayList<>();
      KeyValueOperands.parse(settings)
          .forEach((key, value) ->
              edits.add(AdminOptions.valid(() -> BrokerConfigKeys.edit(key, value))));
      return change.run(call, edits, force, false);
    }
  }

  @Command(
      name = "delete",
      description = "Delete what set has stored, so that the next source's value applies")
  static final class Delete implements CommandAction {
    @Parameters(paramLabel = "KEY", arity = "1..*", split = ",", description = "The keys")
    Set<String> keys = new LinkedHashSet<>();

    @Option(names = "--if-exists", description = "Succeed if a key is not set")
    boolean ifExists;

    @Mixin Change change = new Change();

    @Override
    public int run(Invocation call) throws IOException {
      List<ConfigEdit> edits =
          keys.stream()
              .map(key ->
                  new ConfigEdit(AdminOptions.valid(() -> BrokerConfigKeys.checked(key)), null))
              .toList();
      return change.run(call, edits, false, ifExists);
    }
  }

  /** What {@code set} and {@code delete} share. */
  static final class Change {
    @Mixin BrokerArguments brokers = new BrokerArguments();
    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin AdminOptions options = new AdminOptions();

    int run(Invocation call, List<ConfigEdit> edits, boolean force, boolean ifExists)
        throws IOException {
      brokers.requireChoice();
      AdminSession session = options.open(call);
      List<ConfigTarget> targets =
          brokers.all
              ? List.of(ConfigTarget.ALL_BROKERS)
              : brokers.running(session).stream().map(ConfigTarget::broker).toList();
      List<BrokerConfigChange> plans = new ArrayList<>();
      var table = new TextTable("BROKER", "KEY", "FROM", "TO");
      for (ConfigTarget target : targets) {
        var plan = BrokerConfigChange.plan(session.kafka(), target, edits, force);
        plan.absent()
            .values()
            .forEach(reason -> session.absent(ifExists, target.toString(), reason));
        for (BrokerConfigChange.Step step : plan.steps()) {
          table.add(brokers.all ? "all" : target.name(), step.key(), step.from(), step.to());
        }
        if (!plan.edits().isEmpty()) {
          plans.add(plan);
        }
      }
      if (!plans.isEmpty()) {
        session.preview(table);
      }
      plans.stream()
          .flatMap(plan -> Stream.concat(plan.warnings().stream(), plan.risks().stream()))
          .distinct()
          .forEach(call.terminal()::notice);
      if (plans.stream().anyMatch(plan -> !plan.risks().isEmpty())) {
        session.confirm(
            confirmation,
            "change the config of "
                + NumberAndTimeFormatter.list(
                    plans.stream().map(BrokerConfigChange::target).toList()));
      }
      for (BrokerConfigChange plan : plans) {
        session.change(
            "Altered",
            "the config of",
            plan.target().toString(),
            () -> plan.apply(session.kafka(), session.barrier()));
      }
      return session.finishChanges();
    }
  }
}
