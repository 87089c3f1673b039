package io.castellan.server.tool.init;

import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.TextTable;
import io.castellan.server.tls.TlsIdentity;
import io.castellan.server.tool.init.PlannedNode.Port;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Says what {@code castellan init} has written, and what to do next. It prints no secret. */
final class InitReport {
  private final Terminal terminal;
  private final Path directory;

  InitReport(Terminal terminal, Path directory) {
    this.terminal = terminal;
    this.directory = directory;
  }

  void created(ClusterPlan plan, Map<PlannedNode, TlsIdentity> nodes, @Nullable String profile) {
    terminal.print("Wrote the files of cluster " + plan.id() + " to " + directory);
    describe(plan, nodes);
    paragraph("Then check the cluster:");
    terminal.print(
        "  castellan health --wait "
            + (profile == null
                ? "--command-config " + quoted(directory.resolve("admin.properties"))
                : "--profile " + profile));
    paragraph(
        "The password of the user " + plan.admin() + " is in admin.password. Clients need ca.pem.");
    if (plan.hasAmqp()) {
      PlannedNode first = plan.nodes().get(0);
      terminal.print(
          "For amqps://%s and %s, it is in admin-amqp.password."
              .formatted(first.address(Port.AMQP), first.url(Port.MANAGEMENT)));
      if (plan.mqtt()) {
        terminal.print("MQTT on " + first.address(Port.MQTT) + " has AMQP's users.");
      }
      if (plan.stomp()) {
        terminal.print("STOMP on " + first.address(Port.STOMP) + " has AMQP's users.");
      }
    }
    terminal.print("Keep private/ secret. You need it to add nodes and to renew certificates.");
  }

  void added(ClusterPlan plan, Map<PlannedNode, TlsIdentity> nodes) {
    terminal.print("Wrote further nodes of cluster " + plan.id() + " to " + directory);
    describe(plan, nodes);
    paragraph("Then move partitions to the new nodes with castellan rebalance.");
    if (plan.hasAmqp()) {
      nodes
          .keySet()
          .forEach(node ->
              terminal.print("Add " + node.url(Port.MANAGEMENT) + " to amqp.url in your profile."));
    }
  }

  void renewed(ClusterPlan plan, String renewal) {
    terminal.print(
        "Wrote new certificates for cluster " + plan.id() + " to " + directory.resolve(renewal));
    terminal.print("Replace each node's node.pem with its new one. No restart is needed.");
  }

  private void describe(ClusterPlan plan, Map<PlannedNode, TlsIdentity> nodes) {
    var table = new TextTable("DIRECTORY", "ROLES", "KAFKA", "CONSOLE", "SCHEMA REGISTRY");
    for (PlannedNode node : nodes.keySet()) {
      table.add(
          node.name(),
          plan.roles(node),
          node.address(Port.KAFKA),
          node.url(Port.CONSOLE),
          node.url(Port.REGISTRY));
    }
    terminal.print("");
    table.print(terminal);
    paragraph(
        plan.nodes().get(0).isLocal()
            ? "Start each node:"
            : "Copy each node's directory to its machine, under this or any other path, and start it there:");
    for (PlannedNode node : nodes.keySet()) {
      terminal.print(
          "  castellan start --server-properties "
              + quoted(directory.resolve(node.name()).resolve("server.properties")));
    }
  }

  void expiry(Collection<TlsIdentity> nodes, List<X509Certificate> authorities) {
    Instant first =
        Collections.min(nodes.stream().map(node -> node.trustedUntil(authorities)).toList());
    terminal.print(
        "Renew the certificates before " + LocalDate.ofInstant(first, ZoneOffset.UTC) + ".");
    if (nodes.stream().allMatch(node -> node.expiry().isAfter(first))) {
      terminal.print("Their authority in ca.pem expires on that day, so replace it too.");
    }
  }

  private void paragraph(String line) {
    terminal.print("");
    terminal.print(line);
  }

  private static String quoted(Path path) {
    String text = path.toString();
    return text.matches("[\\w./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
