package io.castellan.server.command;

import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.TextTable;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One command's connection, and the record of what it has changed and what it could not do. */
final class AdminSession {
  private final Terminal terminal;
  private final OutputOptions output;
  private final ClusterTarget target;
  private final KafkaClusterClient kafka;
  private final ChangeBarrier barrier;
  private final Set<String> failures = new LinkedHashSet<>();
  private final List<Outcome> outcomes = new ArrayList<>();

  record Outcome(String name, String status, @Nullable String error) {}

  record Outcomes(String cluster, List<Outcome> results) {}

  AdminSession(
      Terminal terminal, OutputOptions output, ClusterTarget target, KafkaClusterClient kafka) {
    this.terminal = terminal;
    this.output = output;
    this.target = target;
    this.kafka = kafka;
    this.barrier =
        new ChangeBarrier(kafka.cluster(), ClusterClient.ADMIN_TIMEOUT_MS, failures::add);
  }

  KafkaClusterClient kafka() {
    return kafka;
  }

  String cluster() {
    return target.toString();
  }

  /** Returns the SCRAM user of the profile or client file, if it has one. */
  @Nullable String user() {
    String mechanism = target.security().mechanism();
    return mechanism != null && mechanism.startsWith("SCRAM")
        ? ProfileCommand.userOf(target.security().jaas())
        : null;
  }

  ChangeBarrier barrier() {
    return barrier;
  }

  /** Notes why the result is incomplete. The command goes on, and exits with 1. */
  void fail(String message) {
    failures.add(message);
  }

  void print(Object json, Runnable text) {
    output.print(terminal, json, text);
  }

  /** Prints a line for people, which JSON output omits. */
  void say(String line) {
    if (!output.isJson()) {
      terminal.print(line);
    }
  }

  /** Shows what is about to change: on standard error, if the output is JSON. */
  void preview(TextTable table) {
    table.print(
        output.isJson()
            ? new Terminal(terminal.in(), terminal.err(), terminal.err(), false, true)
            : terminal);
  }

  void confirm(Confirmation confirmation, String change) throws IOException {
    confirmation.require(terminal, change + " on " + target);
  }

  /**
   * Changes one of several resources. Its failure does not stop the others.
   *
   * @param verb what has then happened, such as {@code Created}
   */
  void change(String verb, String kind, String name, Runnable change) {
    try {
      change.run();
      changed(verb, kind, name);
    } catch (OperationException e) {
      failed(name, e);
    }
  }

  void changed(String verb, String kind, String name) {
    outcomes.add(new Outcome(name, verb.toLowerCase(Locale.ROOT), null));
    say(verb + " " + kind + " " + name + " on " + target + ".");
    terminal.out().flush();
  }

  void unchanged(String name, String reason) {
    outcomes.add(new Outcome(name, "unchanged", null));
    say(reason + " on " + target + ".");
  }

  /** Ends the command because a resource does not exist, unless the user allows that. */
  void absent(boolean allowed, String name, String reason) {
    if (!allowed) {
      throw OperationException.notFound(reason + " on " + target + ".");
    }
    unchanged(name, reason);
  }

  void failed(String name, OperationException failure) {
    outcomes.add(new Outcome(name, "failed", failure.getMessage()));
    fail(failure.getMessage());
  }

  /** Ends a command that changes resources, and returns its exit code. */
  int finishChanges() {
    print(new Outcomes(cluster(), outcomes), () -> {});
    return finish();
  }

  /** Prints the failures, last so that they do not scroll away, and returns the exit code. */
  int finish() {
    failures.forEach(terminal::notice);
    return failures.isEmpty() ? 0 : 1;
  }

  /** Returns {@code topic orders} for one name, and {@code 3 topics} for more. */
  static String subject(String kind, Collection<String> names) {
    return names.size() == 1
        ? kind + " " + names.iterator().next()
        : NumberAndTimeFormatter.count(names.size(), kind);
  }

  /** Returns a constant as the commands print it, such as {@code under-replicated}. */
  static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
