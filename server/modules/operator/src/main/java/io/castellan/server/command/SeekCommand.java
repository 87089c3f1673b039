package io.castellan.server.command;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.TextTable;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.groups.GroupAdmin;
import io.castellan.server.ops.groups.GroupType;
import io.castellan.server.ops.groups.KafkaGroupAdmin;
import io.castellan.server.ops.groups.OffsetReset;
import io.castellan.server.ops.groups.OffsetReset.OffsetChange;
import io.castellan.server.ops.groups.OffsetReset.Target;
import io.castellan.server.ops.records.ReadBound;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan group seek}. */
@Command(name = "seek", description = "Move the offsets of a group that has no members")
final class SeekCommand implements CommandAction {
  @Parameters(paramLabel = "GROUP", description = "The id of the group")
  String id = "";

  @Option(
      names = "--to",
      paramLabel = "PLACE",
      description =
          "start, end, an offset, a time such as 2025-01-31T14:30:00Z or @1738333800000, or an age such as 15m")
  @Nullable String to;

  @Option(
      names = "--shift-by",
      paramLabel = "N",
      description = "Skip N offsets, or go back if N is negative")
  @Nullable Long shiftBy;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC[:0,1]",
      description = "A topic, or some of its partitions (default: wherever the group has offsets)")
  List<String> topics = new ArrayList<>();

  @Option(names = "--create", description = "Create a consumer group if the group does not exist")
  boolean create;

  @Option(names = "--dry-run", description = "Only show the new offsets")
  boolean dryRun;

  @Mixin Confirmation confirmation = new Confirmation();
  @Mixin AdminOptions options = new AdminOptions();

  record Result(String cluster, String group, boolean applied, List<OffsetChange> changes) {}

  @Override
  public int run(Invocation call) throws IOException {
    OffsetReset reset = reset(call.terminal());
    topics.forEach(topic ->
        AdminOptions.require(
            topic.matches("[^:,]+(:\\d{1,9}(,\\d{1,9})*+)?"),
            "--topic takes one topic, such as orders or orders:0,1. Repeat it for more"));
    AdminOptions.require(
        !create || (!id.isEmpty() && id.equals(id.strip())),
        "A new group needs an id, without white space around it");
    AdminSession session = options.open(call);
    GroupAdmin store = new KafkaGroupAdmin(session.kafka());
    GroupAdmin.Snapshot group = load(store);
    List<OffsetChange> changes = plan(session.kafka(), group, reset, call.terminal());
    var table = new TextTable("TOPIC", "PARTITION", "OFFSET", "NEW-OFFSET", "NEW-LAG");
    Map<PartitionId, Long> offsets = new TreeMap<>();
    for (OffsetChange c : changes) {
      table.add(c.topic(), c.partition(), c.currentOffset(), c.newOffset(), c.newLag());
      offsets.put(new PartitionId(c.topic(), c.partition()), c.newOffset());
    }
    session.preview(table);
    String what =
        "group " + id + " in " + NumberAndTimeFormatter.count(offsets.size(), "partition");
    if (!dryRun) {
      session.confirm(confirmation, "move " + what);
      store.setOffsets(group.group(), offsets);
    }
    session.print(
        new Result(session.cluster(), id, !dryRun, changes),
        () ->
            session.say(
                (dryRun ? "This would move " : "Moved ")
                    + what
                    + " on "
                    + session.cluster()
                    + "."));
    return session.finish();
  }

  private OffsetReset reset(Terminal terminal) {
    String text = to;
    AdminOptions.require((text == null) != (shiftBy == null), "Give either --to or --shift-by");
    if (text == null) {
      return new OffsetReset(Target.SHIFT, Objects.requireNonNull(shiftBy));
    }
    ReadBound place =
        AdminOptions.valid(() ->
            ReadBound.parse(
                "--to",
                text,
                System.currentTimeMillis(),
                ZoneId.systemDefault(),
                terminal::notice));
    Target target =
        switch (place.kind()) {
          case START -> Target.EARLIEST;
          case END -> Target.LATEST;
          case OFFSET -> Target.OFFSET;
          case TIME -> Target.TIME;
        };
    return new OffsetReset(target, place.value());
  }

  private GroupAdmin.Snapshot load(GroupAdmin store) {
    GroupAdmin.Snapshot group = store.loadIfExists(id);
    if (group == null) {
      if (!create) {
        throw OperationException.notFound(
            "Group "
                + id
                + " does not exist. To set the offsets of a new group, add --create and --topic.");
      }
      return GroupAdmin.Snapshot.ofNew(id, GroupType.CLASSIC);
    } else if (group.isActive() && !dryRun) {
      throw group.group().stillActive("move");
    }
    return group;
  }

  private List<OffsetChange> plan(
      KafkaClusterClient kafka, GroupAdmin.Snapshot group, OffsetReset reset, Terminal terminal) {
    Set<PartitionId> selected =
        new HashSet<>(topics.isEmpty() ? group.offsets().keySet() : Set.of());
    for (String topic : topics) {
      String[] parts = topic.split("[:,]", -1);
      selected.addAll(
          OffsetReset.partitionsOf(
              kafka, parts[0], Stream.of(parts).skip(1).map(Integer::valueOf).toList()));
    }
    List<String> notes = new ArrayList<>();
    List<OffsetChange> changes = reset.plan(kafka, group.offsets(), selected, notes::add);
    if (changes.isEmpty()) {
      throw OperationException.conflict(
          "Group " + id + " has no offsets to move. Set some with --topic and --to.");
    }
    if (reset.to() == Target.OFFSET) {
      long highest = changes.stream().mapToLong(OffsetChange::newOffset).max().orElseThrow();
      AdminOptions.valid(
          () -> new ReadBound(ReadBound.Kind.OFFSET, reset.value()).requireOffset(highest));
    }
    notes.forEach(terminal::notice);
    return changes;
  }
}
