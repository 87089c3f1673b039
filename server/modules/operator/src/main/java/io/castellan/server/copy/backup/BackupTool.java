package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;

import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.ClusterSource;
import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.Copier;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyCursor;
import io.castellan.server.copy.CopyRate;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.StoreConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code castellan backup}. */
@Command(
    name = "backup",
    description =
        "Backs up a running cluster's topics, schemas, groups' offsets and ACLs. It copies only the records that the location lacks.",
    footer = CopyContext.EXIT_CODES)
public final class BackupTool implements CopyContext.Action {
  private static final String REMEDY =
      "Add --forget with its name to back it up from its start. The earlier backups keep the old one.";

  @Option(
      names = "--to",
      paramLabel = StoreOptions.LOCATION,
      description = "An existing directory or bucket (required)")
  @Nullable String to;

  @Mixin StoreOptions store;
  @Mixin ServerOptions servers = new ServerOptions();
  @Mixin TopicChoice topics = new TopicChoice();
  @Mixin CopyRate rate = new CopyRate();

  @Option(
      names = "--skip-gaps",
      arity = "0",
      description = "Go on if records have been deleted that no backup has")
  boolean skipsGaps;

  @Option(
      names = "--forget",
      paramLabel = "TOPIC",
      split = ",",
      description =
          "Do not continue these topics of the earlier backups, because they were deleted or recreated")
  List<String> forgotten = new ArrayList<>();

  private final List<String> problems = new ArrayList<>();

  private BackupTool(StoreOptions store) {
    this.store = store;
  }

  /** Returns the command with its subcommands, given what opens a store on S3. */
  public static CommandLine command(Function<StoreConfig, ObjectStore> s3) {
    return new CommandLine(new BackupTool(new StoreOptions(s3)))
        .addSubcommand("list", new BackupInspector(new StoreOptions(s3), false))
        .addSubcommand("verify", new BackupInspector(new StoreOptions(s3), true));
  }

  @Override
  public boolean run(CopyContext context) throws IOException, InterruptedException {
    if (to == null) { // picocli would require it of the subcommands too.
      throw new ConfigException("--to is required. Run castellan backup --help for the options");
    }
    servers.resolve(context.call());
    CopyReport report = context.report();
    var policy = new Copier.Policy(false, skipsGaps, rate.bytesPerSecond(), REMEDY);
    long patienceMs = servers.patienceMs();
    Predicate<String> chosen = topics.filter(TopicChoice::isInternal);
    BackupStore backups = store.open(to, context);
    ClusterClient client = servers.kafka("Source", context);
    ClusterTopics found = ClusterTopics.describe(client, chosen);
    BackupWriter writer = new BackupWriter(backups, found.clusterId());
    Map<String, TopicSpec> copied = define(found, writer, report);

    // Before the records, so that no group is ahead of them.
    var collector = new ExtrasCollector(servers, topics, context, writer::add);
    BackupExtras extras =
        collector.collect(client, copied.keySet(), writer.topics(), writer.earlier());
    collector.differences().forEach(difference -> problems.add(difference.text()));
    Copier copier =
        new Copier(
            new ClusterSource(client, copied::get, policy.bytesPerSecond(), context.resources()),
            writer,
            policy,
            report);
    // The schemas come last, so that every record has its own.
    for (boolean schemas : List.of(false, true)) {
      copier.assign(
          TopicSpec.partitionsOf(copied).stream()
              .filter(id -> id.topic().equals(TopicChoice.SCHEMAS) == schemas)
              .toList());
      Set<CopyCursor> incomplete = new LinkedHashSet<>(copier.finish(patienceMs));
      incomplete.forEach(cursor -> problems.add(cursor.toString()));
      copier.cursors().stream()
          .filter(cursor -> !incomplete.contains(cursor))
          .forEach(cursor -> writer.setStart(cursor.id, cursor.sourceStart()));
    }
    BackupManifest backup = writer.finish(extras, problems);
    problems.forEach(report::notice);
    report.line(
        BackupInspector.describe(backup) + " It added " + bytes(copier.copiedBytes()) + ".");
    return problems.isEmpty();
  }

  /** Returns the topics to copy. */
  private Map<String, TopicSpec> define(ClusterTopics found, BackupWriter writer, CopyReport report)
      throws IOException {
    forgotten.forEach(writer.topics()::remove);
    problems.addAll(found.failures().values());
    for (String name : topics.named()) {
      if (!found.topics().containsKey(name) && !found.failures().containsKey(name)) {
        problems.add("The cluster has no topic " + name + " that this user may describe.");
      }
    }
    if (found.topics().isEmpty() && servers.amqp == null && servers.zooKeeper == null) {
      throw new IOException(
          problems.isEmpty()
              ? "The cluster has no such topic that this user may describe, so there is nothing to back up."
              : problems.get(0));
    }
    writer.topics().stream()
        .filter(name -> !found.topics().containsKey(name))
        .forEach(
            name ->
                report.notice(
                    "Topic "
                        + name
                        + " is gone or not chosen. It stays in the backup as it was, until --forget names it."));
    Map<String, TopicSpec> copied = new TreeMap<>();
    found
        .topics()
        .forEach(
            (name, spec) -> {
              if (writer.define(name, spec)) {
                copied.put(name, spec);
              } else {
                problems.add("Topic " + name + " was recreated. " + REMEDY);
              }
            });
    return copied;
  }
}
