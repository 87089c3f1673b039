package io.castellan.server.command;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.TextTable;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.groups.DescribedGroup;
import io.castellan.server.ops.groups.GroupAdmin;
import io.castellan.server.ops.groups.GroupMember;
import io.castellan.server.ops.groups.GroupProgress;
import io.castellan.server.ops.groups.GroupSummarizer;
import io.castellan.server.ops.groups.GroupSummary;
import io.castellan.server.ops.groups.GroupType;
import io.castellan.server.ops.groups.KafkaGroupAdmin;
import io.castellan.server.ops.groups.ListedGroup;
import io.castellan.server.ops.groups.PartitionLag;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan group}. */
@Command(
    name = "group",
    description = "List, describe, seek and delete groups of every type",
    subcommands = {
      GroupCommand.ListGroups.class,
      GroupCommand.Describe.class,
      SeekCommand.class,
      GroupCommand.Delete.class
    })
public final class GroupCommand {
  @Command(name = "list", description = "List the groups, with their members and lag")
  static final class ListGroups implements CommandAction {
    @Option(
        names = "--topic",
        paramLabel = "TOPIC",
        description = "Only the groups that consume this topic, with their lag in it")
    @Nullable String topic;

    @Option(
        names = "--type",
        paramLabel = "TYPE",
        split = ",",
        description = "Only classic, consumer, share, streams, connect or other groups")
    List<GroupType> types = new ArrayList<>();

    @Mixin AdminOptions options = new AdminOptions();

    record Row(
        String id,
        GroupType type,
        @Nullable String state,
        @Nullable Integer members,
        @Nullable Integer topics,
        @Nullable Long lag) {}

    @Override
    public int run(Invocation call) throws IOException {
      AdminOptions.require(
          !types.contains(GroupType.ZOOKEEPER),
          "Only the web console shows the groups in ZooKeeper");
      AdminSession session = options.open(call);
      if (topic != null) {
        session.kafka().topic(topic); // A misspelled topic must not look unused.
      }
      GroupAdmin store = new KafkaGroupAdmin(session.kafka());
      List<ListedGroup> groups =
          store.list(session::fail).stream()
              .filter(group -> types.isEmpty() || types.contains(group.type()))
              .toList();
      List<Row> rows = new ArrayList<>();
      var table = new TextTable("GROUP", "TYPE", "STATE", "MEMBERS", "TOPICS", "LAG");
      var summarizer = new GroupSummarizer(session.kafka(), id -> Map.of(), topic, session::fail);
      for (GroupSummary g : summarizer.summarize(groups, group -> store)) {
        rows.add(new Row(g.id(), g.type(), g.state(), g.members(), g.topics(), g.lag()));
        table.add(g.id(), AdminSession.word(g.type()), g.state(), g.members(), g.topics(), g.lag());
      }
      session.print(rows, () -> table.print(call.terminal()));
      return session.finish();
    }
  }

  @Command(name = "describe", description = "Show groups' offsets, lag and members")
  static final class Describe implements CommandAction {
    @Parameters(paramLabel = "GROUP", arity = "1..*", description = "The ids of the groups")
    Set<String> ids = new LinkedHashSet<>();

    @Mixin AdminOptions options = new AdminOptions();

    record Result(
        String id,
        GroupType type,
        String state,
        String assignor,
        int coordinator,
        @Nullable Long lag,
        List<PartitionLag> partitions,
        List<GroupMember> members) {}

    @Override
    public int run(Invocation call) throws IOException {
      AdminSession session = options.open(call);
      GroupAdmin store = new KafkaGroupAdmin(session.kafka());
      boolean first = true;
      for (String id : ids) {
        try {
          Result group = fetch(session, store, id);
          if (!first) {
            session.say("");
          }
          first = false;
          session.print(group, () -> print(call.terminal(), group));
        } catch (OperationException e) {
          session.fail(e.getMessage());
        }
      }
      return session.finish();
    }

    private static Result fetch(AdminSession session, GroupAdmin store, String id) {
      GroupAdmin.Snapshot snapshot = store.loadAvailable(id, session::fail);
      DescribedGroup described = snapshot.description();
      var progress = new GroupProgress(session.kafka(), snapshot, session::fail);
      return new Result(
          id,
          snapshot.group().type(),
          described.state(),
          described.assignor(),
          snapshot.group().coordinatorId(),
          progress.totalLag(),
          progress.details(progress.partitions()),
          described.members().stream()
              .sorted(Comparator.comparing(GroupMember::memberId))
              .toList());
    }

    private static void print(Terminal terminal, Result group) {
      var summary =
          new TextTable("GROUP", "TYPE", "STATE", "ASSIGNOR", "COORDINATOR", "MEMBERS", "LAG");
      summary.add(
          group.id(),
          AdminSession.word(group.type()),
          group.state(),
          group.assignor(),
          group.coordinator(),
          group.members().size(),
          group.lag());
      summary.print(terminal);
      if (!group.partitions().isEmpty()) {
        var table = new TextTable("TOPIC", "PARTITION", "OFFSET", "END", "LAG", "AGE", "CONSUMER");
        for (PartitionLag p : group.partitions()) {
          table.add(
              p.topic(),
              p.partition(),
              p.outOfRange() ? p.committedOffset() + " (outside the log)" : p.committedOffset(),
              p.endOffset(),
              p.lag(),
              p.lagMs() == null ? null : p.timeLagText(),
              String.join(",", p.consumers()));
        }
        terminal.print("");
        table.print(terminal);
      }
      if (!group.members().isEmpty()) {
        var table = new TextTable("MEMBER", "INSTANCE", "CLIENT", "HOST", "ASSIGNMENT");
        for (GroupMember m : group.members()) {
          table.add(
              m.memberId(),
              m.instanceId(),
              m.clientId(),
              m.host(),
              String.join("; ", m.tasks().isEmpty() ? m.assignmentLines() : m.tasks()));
        }
        terminal.print("");
        table.print(terminal);
      }
    }
  }

  @Command(name = "delete", description = "Delete groups that have no members, with their offsets")
  static final class Delete implements CommandAction {
    @Parameters(paramLabel = "GROUP", arity = "1..*", description = "The ids of the groups")
    Set<String> ids = new LinkedHashSet<>();

    @Option(
        names = "--topic",
        paramLabel = "TOPIC",
        description = "Delete only the offsets in this topic, to which no member may subscribe")
    @Nullable String topic;

    @Option(names = "--if-exists", description = "Succeed if there is nothing to delete")
    boolean ifExists;

    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      if (topic != null) {
        TopicArguments.checkName(topic);
      }
      AdminSession session = options.open(call);
      GroupAdmin store = new KafkaGroupAdmin(session.kafka());
      Map<String, Runnable> deletions = new LinkedHashMap<>();
      var table = new TextTable("GROUP", "TYPE", "OFFSETS-IN");
      String only = topic;
      for (String id : ids) {
        GroupAdmin.Snapshot found = store.loadIfExists(id);
        if (found == null) {
          AdminOptions.refuseList("group", id, part -> store.loadIfExists(part) != null);
          session.absent(ifExists, id, "Group " + id + " does not exist");
        } else if (only == null) {
          ListedGroup group = found.inactive("delete");
          deletions.put(id, () -> store.delete(group));
          table.add(id, AdminSession.word(group.type()), String.join(",", found.topics()));
        } else if (found.topics().contains(only)) {
          deletions.put(id, () -> store.deleteOffsets(found, only, found.partitionsIn(only)));
          table.add(id, AdminSession.word(found.group().type()), only);
        } else {
          session.absent(ifExists, id, "Group " + id + " has no offsets in " + only);
        }
      }
      String part = only == null ? "" : "the offsets in " + only + " of ";
      if (!deletions.isEmpty()) {
        session.preview(table);
        session.confirm(
            confirmation, "delete " + part + AdminSession.subject("group", deletions.keySet()));
      }
      deletions.forEach((id, deletion) -> session.change("Deleted", part + "group", id, deletion));
      return session.finishChanges();
    }
  }
}
