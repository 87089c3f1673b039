package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.duration;
import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.AclCopier;
import io.castellan.server.copy.ClusterSink;
import io.castellan.server.copy.Copier;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyRate;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.GroupOffsetCopier;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.TargetOptions;
import io.castellan.server.copy.TargetTopics;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.TopicMarks;
import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.lane.Clock;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.StoreConfig;
import java.io.IOException;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code castellan restore}. */
@Command(
    name = "restore",
    description =
        "Restores a backup into a running Castellan cluster, with the same offsets. It overwrites no topic. Repeat the command to resume.",
    footer = CopyContext.EXIT_CODES)
public final class RestoreTool implements CopyContext.Action {
  /** Starts the marks, so that a restore and a mirror do not take each other's topics. */
  private static final String ORIGIN = "backup/";

  @Option(
      names = "--from",
      required = true,
      paramLabel = StoreOptions.LOCATION,
      description = "Where the backups are")
  String from = "";

  @Mixin StoreOptions store;
  @Mixin ServerOptions servers = new ServerOptions();

  @Option(
      names = "--backup",
      paramLabel = "NUMBER",
      description =
          "One that castellan backup list shows (default: the newest, or the first after --until)")
  @Nullable Integer number;

  @Mixin TopicChoice topics = new TopicChoice();

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "The topic's new name. For several topics, * stands for the old one")
  String as = "*";

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description =
          "End each partition before its first later record, such as 2026-03-01T14:30:00Z")
  @Nullable String until;

  @Mixin CopyRate rate = new CopyRate();
  @Mixin TargetOptions target = new TargetOptions();

  /** Takes what opens a store on S3. */
  public RestoreTool(Function<StoreConfig, ObjectStore> s3) {
    store = new StoreOptions(s3);
  }

  @Override
  public boolean run(CopyContext context) throws IOException, InterruptedException {
    servers.resolve(context.call());
    CopyReport report = context.report();
    var policy =
        new Copier.Policy(
            false,
            false,
            rate.bytesPerSecond(),
            "It holds a part of another restore. Delete the topic.");
    long patienceMs = servers.patienceMs();
    long untilMs = untilMs();
    DefinitionsApi amqp = servers.amqp();
    BackupStore backups = store.open(from, context);
    String key = choose(backups, untilMs);
    BackupManifest backup = backups.manifest(key);
    report.line(BackupInspector.describe(backup));
    backup.problems().forEach(problem -> report.line("  When it was taken: " + problem));
    if (number == null && !backup.problems().isEmpty()) {
      throw new IOException(
          "To restore it all the same, add --backup "
              + backup.number()
              + ". castellan backup list shows the others");
    }
    if ((amqp != null && backup.extras().amqp() == null)
        || (servers.zooKeeper != null && backup.extras().znodes().isEmpty())) {
      throw new IOException(
          "The backup lacks what --amqp or --zookeeper asks for. Choose another with --backup");
    }
    Map<String, String> names = names(backup);
    Map<String, TopicSpec> specs = specs(backup, names, report);
    BackupReader reader = new BackupReader(backups, key, backup, names, untilMs);

    ClusterClient client = servers.kafka("Target", context);
    TargetTopics created = new TargetTopics(client, target, true, report);
    Collection<String> refusals = created.check(specs).values();
    if (!refusals.isEmpty()) {
      refusals.forEach(report::line);
      report.line("Nothing was restored. --as gives a topic another name.");
      return false;
    }
    Copier copier = new Copier(reader, new ClusterSink(client, created::mark), policy, report);
    // A stream manages only a topic that it has created. Other topics must be whole before a queue
    // starts to read them.
    Map<String, TopicSpec> first = new TreeMap<>(specs);
    if (amqp != null) {
      requireNonNull(backup.extras().amqp()).streamTopics().forEach(first::remove);
    }
    List<String> problems = fill(first, created, copier);
    if (problems.isEmpty() && amqp != null) {
      amqp.load(
          AmqpExport.parse(backups.read(requireNonNull(backup.extras().amqp()).definitions())));
      report.line("Restored AMQP's definitions.");
      problems.addAll(
          CopyContext.retry(patienceMs, () -> List.copyOf(created.check(specs).values())));
      if (problems.isEmpty()) {
        problems.addAll(fill(specs, created, copier));
      }
    }
    if (problems.isEmpty()) {
      GroupOffsetCopier offsets = new GroupOffsetCopier(client, report);
      problems.addAll(
          CopyContext.retry(
              patienceMs, () -> offsets.write(groups(backup, names), copier.ends(), true)));
    }
    if (!problems.isEmpty()) {
      problems.forEach(report::notice);
      report.line(
          "The restore is incomplete, and its topics refuse producers. Repeat the command to resume.");
      return false;
    }
    TopicMarks.release(client, specs.keySet());
    report.line(
        "Restored " + count(specs.size(), "topic") + ", " + bytes(copier.copiedBytes()) + ".");
    try {
      restoreExtras(backups, backup.extras(), client, context);
    } catch (IOException | ClusterException e) {
      throw new IOException(
          e.getMessage() + " (to retry without the topics, use --exclude '.*')", e);
    }
    return true;
  }

  /** Creates and copies topics that have been checked, and returns the problems. */
  private List<String> fill(Map<String, TopicSpec> specs, TargetTopics created, Copier copier)
      throws IOException, InterruptedException {
    List<String> problems = new ArrayList<>(created.apply(specs).values());
    if (problems.isEmpty()) {
      copier.assign(TopicSpec.partitionsOf(specs));
      copier.finish(servers.patienceMs()).forEach(cursor -> problems.add(cursor.toString()));
    }
    return problems;
  }

  private long untilMs() {
    try {
      return until == null
          ? Long.MAX_VALUE
          : OffsetDateTime.parse(until.replace(" UTC", "Z").replace(' ', 'T'))
              .toInstant()
              .toEpochMilli();
    } catch (DateTimeParseException | ArithmeticException e) {
      throw new ConfigException(
          "--until must be a time with its zone, such as 2026-03-01T14:30:00Z or 2026-03-01T15:30+01:00");
    }
  }

  private String choose(BackupStore backups, long untilMs) throws IOException {
    String chosen = null;
    for (String key : backups.manifests()) {
      BackupManifest manifest =
          number == null || number == BackupStore.numberOf(key) ? backups.manifest(key) : null;
      if (manifest != null && manifest.finished()) {
        if (manifest.timeMs() < untilMs) {
          if (chosen != null) {
            requireSameTopics(manifest, backups.manifest(chosen));
          }
          return Objects.requireNonNullElse(chosen, key);
        }
        chosen = key;
      }
    }
    if (chosen == null) {
      throw new IOException(
          backups + " has no finished backup" + (number == null ? "" : " " + number));
    }
    return chosen;
  }

  /** Between two backups, nothing tells when a topic was replaced. */
  private void requireSameTopics(BackupManifest before, BackupManifest after) throws IOException {
    for (String name :
        before.topics().keySet().stream().filter(topics.filter(any -> false)).toList()) {
      var later = after.topics().get(name);
      if (later == null || later.since() > before.number()) {
        throw new IOException(
            "Topic %s was deleted or recreated around that time. Add --backup %d for the old one, or --backup %d"
                .formatted(name, before.number(), after.number()));
      }
    }
  }

  /** Returns the chosen topics, each with its name in the target. */
  private Map<String, String> names(BackupManifest backup) throws IOException {
    Map<String, String> names = new TreeMap<>();
    backup.topics().keySet().stream()
        .filter(topics.filter(name -> false))
        .forEach(name -> names.put(name, as.replace("*", name)));
    Set<String> missing = topics.named();
    missing.removeAll(backup.topics().keySet());
    if (!missing.isEmpty() || (names.isEmpty() && !topics.isEverything())) {
      throw new IOException(
          "The backup has no such topic"
              + (missing.isEmpty() ? "" : ": " + String.join(", ", missing)));
    } else if (names.size() > 1 && !as.contains("*")) {
      throw new ConfigException("--as needs a * for several topics, as in 'restored.*'");
    }
    return names;
  }

  private Map<String, TopicSpec> specs(
      BackupManifest backup, Map<String, String> names, CopyReport report) {
    Map<String, TopicSpec> specs = new TreeMap<>();
    long ageMs = Clock.SYSTEM.wallClockMs() - Math.min(untilMs(), backup.timeMs());
    names.forEach(
        (name, newName) -> {
          TopicSpec spec = requireNonNull(backup.topics().get(name)).spec();
          specs.put(
              newName,
              new TopicSpec(
                  ORIGIN + spec.origin(), spec.partitions(), spec.replicas(), spec.config()));
          long retentionMs = CopiedConfig.retentionMs(spec.config());
          if (ageMs > retentionMs / 2 && !target.overrides.containsKey("retention.ms")) {
            report.line(
                "Topic %s keeps records for %s, and these are at least %s old. To keep them all, restore with --topic-config retention.ms=-1."
                    .formatted(newName, duration(retentionMs), duration(ageMs)));
          }
        });
    return specs;
  }

  private static Map<String, List<Commit>> groups(
      BackupManifest backup, Map<String, String> names) {
    Map<String, List<Commit>> groups = new TreeMap<>(backup.extras().groups());
    groups.replaceAll(
        (group, commits) ->
            commits.stream()
                .filter(commit -> names.containsKey(commit.topic()))
                .map(
                    commit ->
                        new Commit(
                            requireNonNull(names.get(commit.topic())),
                            commit.partition(),
                            commit.offset(),
                            commit.metadata()))
                .toList());
    return groups;
  }

  /** After the topics, because ACLs can lock this user out. */
  private void restoreExtras(
      BackupStore backups, BackupExtras extras, ClusterClient client, CopyContext context)
      throws IOException {
    CopyReport report = context.report();
    boolean isEverything = topics.isEverything() && as.equals("*");
    ZnodeCopier tree = servers.zooKeeper(context);
    if (tree != null) {
      tree.restore(backups, extras.znodes());
    } else if (isEverything && !extras.znodes().isEmpty()) {
      report.line("ZooKeeper's tree needs --zookeeper.");
    }
    if (servers.amqp == null && isEverything && extras.amqp() != null) {
      report.line("AMQP's definitions need --amqp.");
    }
    try {
      if (isEverything && !extras.acls().isEmpty()) {
        AclCopier.add(client, extras.acls(), report);
      }
    } catch (ClusterException e) {
      if (e.error() != ErrorCode.SECURITY_DISABLED) {
        throw e;
      }
      report.line(
          "The cluster has no authorizer, so the ACLs are left out, and every client may use the topics.");
    }
  }
}
