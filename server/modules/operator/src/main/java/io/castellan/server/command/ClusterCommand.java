package io.castellan.server.command;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.TextTable;
import io.castellan.server.ops.brokers.BrokerLogDirectory;
import io.castellan.server.ops.health.ClusterDescription;
import io.castellan.server.ops.health.QuorumHealth;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code castellan cluster}. */
@Command(
    name = "cluster",
    description = "Show a cluster's brokers, racks, versions, quorum and disks")
public final class ClusterCommand implements CommandAction {
  @Mixin AdminOptions options = new AdminOptions();

  @Override
  public int run(Invocation call) throws IOException {
    AdminSession session = options.open(call);
    ClusterDescription cluster = ClusterDescription.fetch(session.kafka());
    session.print(cluster, () -> print(call.terminal(), cluster));
    cluster.hidden().forEach(call.terminal()::notice);
    cluster.failures().forEach(session::fail);
    return session.finish();
  }

  private static void print(Terminal terminal, ClusterDescription cluster) {
    var summary = new TextTable("CLUSTER", "MODE", "CONTROLLER");
    summary.add(cluster.clusterId(), AdminSession.word(cluster.mode()), cluster.controllerId());
    summary.print(terminal);

    var brokers =
        new TextTable("BROKER", "STATUS", "ADDRESS", "RACK", "VERSION", "LEADERS", "REPLICAS");
    var disks =
        new TextTable(
            "BROKER", "DIRECTORY", "STATUS", "REPLICAS", "SIZE", "VOLUME", "FREE", "USED");
    for (ClusterDescription.Broker broker : cluster.brokers()) {
      brokers.add(
          broker.id(),
          AdminSession.word(broker.status()),
          broker.address(),
          broker.rack(),
          broker.version() == null ? null : broker.version().describe(),
          broker.leaders(),
          broker.replicas());
      for (BrokerLogDirectory directory : broker.logDirs()) {
        disks.add(
            broker.id(),
            directory.path(),
            directory.offline() ? "offline" : "online",
            directory.replicas(),
            bytes(directory.sizeBytes()),
            directory.totalBytes() == null ? null : bytes(directory.totalBytes()),
            directory.freeBytes() == null ? null : bytes(directory.freeBytes()),
            directory.usedPercent() == null ? null : directory.usedPercent() + "%");
      }
    }
    terminal.print("");
    brokers.print(terminal);
    if (cluster.quorum() != null) {
      var voters = new TextTable("CONTROLLER", "STATUS", "ADDRESS", "LAG");
      for (QuorumHealth.Replica voter : cluster.quorum().voters()) {
        voters.add(voter.id(), AdminSession.word(voter.state()), voter.address(), voter.lag());
      }
      terminal.print("");
      voters.print(terminal);
    }
    var features = cluster.features().stream().filter(each -> each.finalizedLevel() > 0).toList();
    if (!features.isEmpty()) {
      var table = new TextTable("FEATURE", "LEVEL", "HIGHEST-SUPPORTED");
      features.forEach(each -> table.add(each.name(), each.finalizedLevel(), each.maxSupported()));
      terminal.print("");
      table.print(terminal);
    }
    var directories = cluster.brokers().stream().flatMap(each -> each.logDirs().stream()).toList();
    if (!directories.isEmpty()) {
      terminal.print("");
      disks.print(terminal);
    }
    if (directories.stream().anyMatch(each -> !each.offline() && each.totalBytes() == null)) {
      terminal.notice("Brokers before Kafka 3.3 do not report the size of their volumes.");
    }
  }
}
