package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.Acceptance;
import io.castellan.server.copy.ClusterSource;
import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyRate;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.EncryptionNotice;
import io.castellan.server.copy.PositionChoice;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.state.StateReader;
import io.castellan.server.copy.store.BackupDamageException;
import io.castellan.server.copy.store.BackupExtras;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.StoreOptions;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.schemas.RegistrySnapshot;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code castellan backup}. */
@Command(
    name = "backup",
    description =
        "Backs up a running cluster's topics, schemas, groups, ACLs, quotas and SCRAM users. It copies only the records that the location lacks.",
    footer = CopyContext.EXIT_CODES)
public final class BackupTool implements CopyContext.Action {
  @Option(
      names = "--to",
      paramLabel = StoreOptions.LOCATION,
      description = "An existing directory or bucket (required)")
  @Nullable String to;

  @Mixin StoreOptions store = new StoreOptions();
  @Mixin ServerOptions servers = new ServerOptions();
  @Mixin TopicChoice topics = new TopicChoice();

  @Mixin PositionChoice positions = new PositionChoice();
  @Mixin CopyRate rate = new CopyRate();
  @Mixin Acceptance acceptance = new Acceptance();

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
          "Drop these topics' earlier copies from this backup. Those that exist are copied from their start")
  List<String> forgotten = new ArrayList<>();

  @Option(
      names = "--full",
      arity = "0",
      description = "Copy all records again, so that these topics need no earlier object")
  boolean isFull;

  @Option(
      names = "--allow-empty",
      arity = "0",
      description = "Back up the ACLs, quotas and users of a cluster that shows no topic")
  boolean allowsEmpty;

  private BackupTool() {}

  /** Returns the command with its subcommands. */
  public static CommandLine command() {
    return new CommandLine(new BackupTool())
        .addSubcommand("list", new BackupInspector(new LocationOptions(), false))
        .addSubcommand("verify", new BackupInspector(new LocationOptions(), true))
        .addSubcommand("status", new BackupStatusTool(new LocationOptions()))
        .addSubcommand("prune", new PruneTool(new LocationOptions()));
  }

  @Override
  public boolean run(CopyContext context) throws IOException, InterruptedException {
    if (to == null) { // picocli would require it of the subcommands too.
      throw new ConfigException("--to is required. Run castellan backup --help for the options");
    }
    servers.resolve(context.call());
    CopyReport report = context.report();
    acceptance.validate();
    acceptance.imply(difference -> skipsGaps && difference.is(Kind.GAP));
    Predicate<String> chosen = topics.filter(TopicChoice::isInternal);
    var request =
        new BackupRun.Request(
            chosen,
            positions.matcher(),
            forgotten,
            acceptance::accepts,
            isFull,
            rate.bytesPerSecond(),
            servers.patienceMs(),
            servers.transactionWaitMs());
    BackupStore backups = store.open(to, context);
    ClusterClient client = servers.kafka("Source", context);
    ClusterTopics found = ClusterTopics.describe(client, chosen);
    if (topics.isSelective() || positions.isGiven()) {
      Set<String> all = ClusterBackupSource.listTopics(client).keySet();
      topics.warnings(all).forEach(report::notice);
      positions.warnings(all).forEach(report::notice);
    }
    boolean readsRegistry = servers.registry().isSource(client);
    List<Difference> differences = missing(found, readsRegistry);
    differences.addAll(found.unknownConfigs());
    var writer =
        context
            .resources()
            .add(
                new BackupWriter(
                    backups,
                    found,
                    chosen,
                    Clock.SYSTEM.wallClockMs(),
                    BackupWriter.Sizes.DEFAULT,
                    report));
    if (!isSameCluster(writer.parent(), client, context)) {
      report.line("Nothing was backed up.");
      return false;
    }

    var collector = new ExtrasCollector(servers, topics, context, writer::add, writer.earlier());
    var batches =
        new ClusterSource(
            client,
            name -> writer.isReading(name) ? writer.spec(name) : null,
            request.bytesPerSecond(),
            context.resources());
    var run =
        new BackupRun(
            writer,
            new ClusterBackupSource(client, batches, collector),
            request,
            Clock.SYSTEM,
            report);
    run.begin(found);
    collector.readOtherServers(client);
    run.copy();
    BackupExtras extras =
        collector.extras(
            client, writer.readTopics().keySet(), writer.topics().keySet(), run.deletedTopics());
    differences.addAll(collector.differences());

    // After the records, so that each of them has its schema.
    RegistrySnapshot schemas = readsRegistry ? servers.registry().read(differences::add) : null;
    EncryptionNotice.print(schemas, client, report);
    BackupManifest.Blob earlierSchemas = writer.earlier().schemas();
    if (schemas != null) {
      extras = extras.withSchemas(writer.add(Unpooled.wrappedBuffer(schemas.toJson())));
      report.line(
          "Read " + count(schemas.versionCount(), "schema version") + " from the registry.");
    } else if (earlierSchemas != null && !topics.isEverything()) {
      try {
        backups.read(earlierSchemas); // It checks them.
        extras = extras.withSchemas(earlierSchemas);
        report.line("The registry's schemas stay in the backup as they were.");
      } catch (BackupDamageException e) {
        differences.add(Kind.SCHEMAS.of(e.getMessage() + "."));
      }
    }
    BackupManifest backup = run.finish(extras, differences);
    Acceptance.lines(backup.accepted()).forEach(each -> report.notice("Accepted: " + each));
    boolean isComplete = acceptance.settle(backup.differences(), report);
    report.line(backup.summary() + " It added " + bytes(writer.addedBytes()) + ".");
    return isComplete;
  }

  /** Returns false, and says why, if the cluster has lost what the last backup has. */
  private boolean isSameCluster(
      @Nullable BackupManifest last, ClusterClient client, CopyContext context) throws IOException {
    if (last == null) {
      return true;
    }
    var identity = new ClusterIdentity(last, forgotten);
    Map<String, TopicSpec> present = ClusterBackupSource.listTopics(client);
    var source = new ClusterSource(client, present::get, Long.MAX_VALUE, context.resources());
    boolean isLost =
        identity.isRebuilt(present, new StateReader(client, "cluster")::acls)
            ? !identity.isRestored(
                ClusterTopics.describe(client, identity.topics()::contains).topics(), source)
            : identity.isEmptied(present, source);
    return !isLost || acceptance.settle(List.of(identity.difference()), context.report());
  }

  /** Returns the named topics that the cluster lacks, and fails if there is nothing to back up. */
  private List<Difference> missing(ClusterTopics found, boolean readsRegistry) throws IOException {
    List<Difference> missing = new ArrayList<>();
    for (String name : topics.named()) {
      if (!found.topics().containsKey(name) && !found.failures().containsKey(name)) {
        missing.add(
            Kind.TOPIC.of(
                name, "The cluster has no topic " + name + " that this user may describe."));
      }
    }
    if (found.topics().isEmpty()
        && !((readsRegistry || allowsEmpty) && topics.isEverything())
        && servers.amqp == null
        && servers.zooKeeper == null) {
      throw new IOException(
          Stream.concat(found.failures().values().stream(), missing.stream().map(Difference::text))
              .findFirst()
              .orElse(
                  "The cluster has no such topic that this user may describe, so there is nothing to back up."));
    }
    return missing;
  }
}
