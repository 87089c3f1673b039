package io.castellan.server.command;

import static io.castellan.server.text.NumberAndTimeFormatter.duration;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.TextTable;
import io.castellan.server.failure.OperationException;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.health.HangingTransaction;
import io.castellan.server.ops.transactions.OpenTransaction;
import io.castellan.server.ops.transactions.OpenTransaction.Status;
import io.castellan.server.ops.transactions.TransactionAborter;
import io.castellan.server.ops.transactions.TransactionSearch;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan transaction}. */
@Command(
    name = "transaction",
    description = "List the open transactions, find those that hang, and abort them",
    subcommands = {TransactionCommand.ListTransactions.class, TransactionCommand.Abort.class})
public final class TransactionCommand {
  /** The arguments that select transactions. Each narrows the selection. */
  static final class Selection {
    @Parameters(
        paramLabel = "TRANSACTIONAL-ID",
        arity = "0..1",
        description = "A producer's transactional.id")
    @Nullable String id;

    @Option(names = "--producer-id", paramLabel = "N", description = "A producer's numeric id")
    @Nullable Long producerId;

    @Option(names = "--topic", paramLabel = "TOPIC", description = "Only in this topic")
    @Nullable String topic;

    @Option(
        names = {"-p", "--partition"},
        paramLabel = "N",
        description = "Only in this partition of the topic")
    @Nullable Integer partition;

    @Option(
        names = "--start-offset",
        paramLabel = "OFFSET",
        description = "The one that starts at this offset of the partition")
    @Nullable Long startOffset;

    void check() {
      AdminOptions.require(id == null || !id.isEmpty(), "The transactional id is empty");
      AdminOptions.require(partition == null || topic != null, "--partition needs --topic");
      AdminOptions.require(
          startOffset == null || partition != null, "--start-offset needs --topic and --partition");
    }

    List<OpenTransaction> search(KafkaClusterClient kafka, Consumer<String> onGap) {
      if (topic != null) {
        int count = kafka.topic(topic).partitions().size();
        if (partition != null && (partition < 0 || partition >= count)) {
          throw OperationException.notFound(
              "Topic %s has no partition %d. Its last is %d."
                  .formatted(topic, partition, count - 1));
        }
      }
      var metadata = topic == null ? kafka.allMetadata() : kafka.metadata(List.of(topic));
      return new TransactionSearch(kafka, metadata, onGap, onGap).all();
    }

    boolean matches(OpenTransaction open) {
      return (id == null || id.equals(open.transactionalId()))
          && (producerId == null || producerId == open.producerId())
          && (partition == null || partition == open.partition().partition())
          && (startOffset == null
              || (open.records() != null && startOffset == open.records().startOffset()));
    }
  }

  @Command(
      name = "list",
      description =
          "List the open transactions in each partition, and how many offsets they keep from read_committed consumers")
  static final class ListTransactions implements CommandAction {
    @Mixin Selection selection = new Selection();

    @Option(names = "--hanging", description = "Leave out those that a coordinator will end")
    boolean hanging;

    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      selection.check();
      AdminSession session = options.open(call);
      List<OpenTransaction> found =
          selection.search(session.kafka(), session::fail).stream()
              .filter(open -> selection.matches(open) && (!hanging || open.coordinator() == null))
              .toList();
      session.print(found, () -> table(found).print(call.terminal()));
      found.stream()
          .filter(open -> open.status() == Status.HANGING)
          .findFirst()
          .ifPresent(first ->
              call.terminal()
                  .notice(
                      "No coordinator will end a hanging transaction. To discard the first one's records, run: "
                          + HangingTransaction.of(first).abortCommand()
                          + options.cluster.asArguments()));
      if (found.isEmpty() && (selection.id != null || selection.producerId != null)) {
        call.terminal().notice("This producer has no such transaction that you may see.");
      }
      return session.finish();
    }
  }

  @Command(
      name = "abort",
      description =
          "Abort a transaction, which discards its records. One that is in progress is aborted in all its partitions, and its producer is fenced")
  static final class Abort implements CommandAction {
    @Mixin Selection selection = new Selection();
    @Mixin Confirmation confirmation = new Confirmation();
    @Mixin AdminOptions options = new AdminOptions();

    @Override
    public int run(Invocation call) throws IOException {
      selection.check();
      AdminOptions.require(
          selection.id != null || selection.producerId != null || selection.startOffset != null,
          "Give a transactional id, --producer-id, or --topic with --partition and --start-offset");
      AdminSession session = options.open(call);
      Set<String> gaps = new LinkedHashSet<>();
      List<OpenTransaction> found =
          selection.search(session.kafka(), gaps::add).stream().filter(selection::matches).toList();
      gaps.forEach(call.terminal()::notice);
      if (found.isEmpty()) {
        throw OperationException.notFound(
            "No open transaction that you may see matches on "
                + session.cluster()
                + ". castellan transaction list shows them.");
      }
      session.preview(table(found));
      // The partitions of a transaction that is in progress have one description, and one abort.
      Map<String, OpenTransaction> aborts = new LinkedHashMap<>();
      found.forEach(open -> aborts.putIfAbsent(open.describe(), open));
      aborts.values().stream()
          .map(TransactionAborter::risk)
          .toList()
          .forEach(call.terminal()::notice);
      session.confirm(confirmation, "abort the " + String.join(" and the ", aborts.keySet()));
      var aborter = new TransactionAborter(session.kafka());
      aborts.forEach(
          (name, open) -> session.change("Aborted", "the", name, () -> aborter.abort(open)));
      return session.finishChanges();
    }
  }

  private static TextTable table(List<OpenTransaction> transactions) {
    var table =
        new TextTable(
            "STATUS",
            "TRANSACTIONAL-ID",
            "PRODUCER",
            "TOPIC",
            "PARTITION",
            "START",
            "BLOCKED",
            "AGE",
            "TIMEOUT");
    long nowMs = Clock.SYSTEM.wallClockMs();
    for (OpenTransaction open : transactions) {
      OpenTransaction.Records records = open.records();
      table.add(
          AdminSession.word(open.status()),
          open.transactionalId(),
          open.producerId(),
          open.partition().topic(),
          open.partition().partition(),
          records == null ? null : records.startOffset(),
          records == null ? null : records.blocked(),
          open.sinceMs() < 0 ? null : duration(Math.max(0, nowMs - open.sinceMs())),
          open.coordinator() == null ? null : duration((long) open.coordinator().timeoutMs()));
    }
    return table;
  }
}
