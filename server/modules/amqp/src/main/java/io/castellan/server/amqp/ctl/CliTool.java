package io.castellan.server.amqp.ctl;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.config.DistributionTls;
import io.castellan.server.amqp.config.NodeEnvironment;
import io.castellan.server.amqp.ctl.CliCommand.Tool;
import io.castellan.server.amqp.node.ClusterTls;
import io.castellan.server.amqp.node.Cookie;
import io.castellan.server.amqp.node.NodeConnector;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigNameTypoSuggester;
import io.castellan.server.json.JsonMappers;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.Socket;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs one command line of one of the tools. */
public final class CliTool {
  private static final int CONNECT_TIMEOUT_MS = 10_000;

  private static final Set<String> FORMATTERS = Set.of("", "table", "json", "csv", "pretty_table");

  /** The other commands of RabbitMQ's tools. */
  private static final String UNSUPPORTED =
      """
      activate_free_disk_space_monitoring autocomplete cancel_sync_queue certificates change_cluster_node_type
      cipher_suites command_line_arguments consistent_hash_exchange_ring_state consume_event_stream coordinator_status
      deactivate_free_disk_space_monitoring decode decrypt_conf_value directories
      disable_auth_attempt_source_tracking disable_vhost_deletion_protection discover_peers
      enable_auth_attempt_source_tracking enable_vhost_deletion_protection encode encrypt_conf_value environment
      erlang_cookie_hash erlang_cookie_sources erlang_version eval_file exec federation_status force_checkpoint force_gc
      force_standalone_khepri_boot list_amqp10_connections list_ciphers list_hashes
      list_network_interfaces list_node_auth_attempt_stats list_policies_that_match
      list_stream_connections list_unresponsive_queues log_location log_tail log_tail_stream maybe_stuck
      memory_breakdown message_size_stats metadata_store_status observer os_env reclaim_quorum_memory reconcile_vhosts
      remote_shell remove_classic_queue_mirroring_from_policies rename_cluster_node report
      reset_node_auth_attempt_metrics reset_stats_db resolve_hostname resolver_info restart_federation_link
      restart_vhost rotate_logs runtime_thread_stats schema_info set_log_level sync_queue
      tls_versions update_cluster_nodes
      """;

  private static final String GENERAL_OPTIONS =
      """
      General options:

         -n, --node <node>          The node (default: RABBITMQ_NODENAME, or rabbit on this host)
         -p, --vhost <vhost>        The vhost (default: /)
         -q, --quiet                Leave out the lines that say what the command does
         -s, --silent               Like --quiet, and leave out table headers
         -t, --timeout <seconds>    How long to wait for the node
         -l, --longnames            Complete a node's name with the full host name
         --no-table-headers         Leave out table headers
         --formatter <name>         json, csv or pretty_table
         --erlang-cookie <cookie>   The cookie (default: RABBITMQ_ERLANG_COOKIE, or ~/.erlang.cookie)
         --dry-run                  Only check the command line
      """;

  /** A group's commands are created on first use, so that a health check pays only for its own. */
  private record Group(String title, Supplier<List<CliCommand>> commands) {}

  private static final List<Group> GROUPS =
      List.of(
          new Group("Health checks", () -> HealthCommands.ALL),
          new Group("Status", () -> NodeStatusCommands.ALL),
          new Group("Nodes and clusters", () -> NodeCommands.ALL),
          new Group("Queues, exchanges and bindings", () -> QueueCommands.ALL),
          new Group("Maintenance", () -> MaintenanceCommands.ALL),
          new Group("Replicas", () -> ReplicaCommands.ALL),
          new Group("Connections", () -> AmqpConnectionCommands.ALL),
          new Group("Users and permissions", () -> UserCommands.ALL),
          new Group("Vhosts and definitions", () -> VhostCommands.ALL),
          new Group("Policies, parameters and limits", () -> PolicyCommands.ALL),
          new Group("Shovels", () -> ShovelCommands.ALL),
          new Group("Settings", () -> SettingCommands.ALL),
          new Group("Plug-ins", () -> PluginCommands.ALL));

  private final Tool tool;
  private final Map<String, String> variables;
  private final InputStream in;
  private final PrintStream out;
  private final PrintStream err;

  /**
   * Creates a tool.
   *
   * @param program the name of its script, such as {@code rabbitmqctl}
   * @param variables the environment of the process
   */
  public CliTool(
      String program,
      Map<String, String> variables,
      InputStream in,
      PrintStream out,
      PrintStream err) {
    this.tool = Tool.of(program);
    this.variables = variables;
    this.in = in;
    this.out = out;
    this.err = err;
  }

  /** Returns the exit code. */
  public int run(List<String> line) {
    CliArguments args = CliArguments.parse(List.of());
    try {
      args = CliArguments.parse(line);
      run(args);
      return 0;
    } catch (ConfigException e) {
      return report(CliFailure.error(CliFailure.CONFIG, String.valueOf(e.getMessage())), args);
    } catch (CliFailure failure) {
      return report(failure, args);
    }
  }

  private void run(CliArguments args) {
    String name = args.command();
    if (name.equals("version") || (name.isEmpty() && args.has("version"))) {
      out.println(AmqpBroker.RABBITMQ_VERSION);
    } else if (name.equals("help") || args.has("help")) {
      String topic = name.equals("help") ? (args.size() == 0 ? "" : args.get(0)) : name;
      out.print(topic.matches("|help|version") ? overview() : help(require(topic)));
    } else if (name.isEmpty()) {
      throw CliFailure.plain(CliFailure.USAGE, overview());
    } else {
      CliCommand command = require(name);
      command.check(args);
      CliContext session = session(args);
      if (args.has("dry-run")) {
        return;
      } else if (command.needsApp() && !session.client().status().path("running").asBoolean()) {
        throw CliFailure.appStopped();
      }
      command.action().accept(session);
    }
  }

  private CliContext session(CliArguments args) {
    if (!FORMATTERS.contains(args.option("formatter", ""))) {
      throw CliFailure.usage("This formatter is not supported. Use json, csv or pretty_table");
    }
    Map<String, String> effective = new HashMap<>(variables);
    if (args.has("longnames")) {
      effective.put("RABBITMQ_USE_LONGNAME", "true");
    }
    NodeEnvironment environment = NodeEnvironment.load(effective);
    String node =
        args.has("node") ? environment.qualify(args.option("node", "")) : environment.nodeName();
    int defaultSeconds = Set.of("ping", "list_queues").contains(args.command()) ? 60 : 0;
    int timeoutMs =
        (int)
            Math.min(
                Integer.MAX_VALUE, Math.max(0, args.number("timeout", defaultSeconds)) * 1000L);
    NodeClient client =
        new NodeClient(node, () -> connect(args, environment, node, timeoutMs), timeoutMs);
    return new CliContext(args, environment, node, client, in, out, err);
  }

  private Socket connect(CliArguments args, NodeEnvironment environment, String node, int timeoutMs)
      throws IOException {
    String secret = args.options().getOrDefault("erlang-cookie", environment.cookie());
    if (secret == null && Files.notExists(environment.cookieFile())) {
      // A health check that runs as root must not create a file that the node cannot read.
      throw new IOException("there is no cookie file " + environment.cookieFile());
    }
    Cookie cookie =
        secret == null
            ? Cookie.load(environment.cookieFile())
            : Cookie.of(secret, args.has("erlang-cookie") ? "--erlang-cookie" : "the environment");
    return NodeConnector.of(cookie, variables)
        .with(ClusterTls.open(DistributionTls.ofTool(environment)))
        .connect(node, timeoutMs > 0 ? timeoutMs : CONNECT_TIMEOUT_MS);
  }

  private @Nullable CliCommand find(String name) {
    for (Group group : GROUPS) {
      for (CliCommand command : group.commands().get()) {
        if (command.name().equals(name)) {
          return command;
        }
      }
    }
    return null;
  }

  private CliCommand require(String name) {
    CliCommand command = find(name);
    if (command != null && command.tools().contains(tool)) {
      return command;
    } else if (List.of(UNSUPPORTED.split("\\s+")).contains(name)) {
      throw CliFailure.plain(
          CliFailure.USAGE, "Command '" + name + "' is not supported by Castellan.");
    }
    String hint;
    if (command != null) {
      hint = "It is a command of " + Collections.min(command.tools()).program + ".";
    } else {
      List<String> names = new ArrayList<>();
      GROUPS.forEach(group -> commands(group).forEach(known -> names.add(known.name())));
      String nearest = ConfigNameTypoSuggester.nearest(name, names);
      hint =
          nearest == null ? "See '" + tool.program + " help'." : "Did you mean '" + nearest + "'? ";
    }
    throw CliFailure.plain(
        CliFailure.USAGE, "\nCommand '" + name + "' not found. \n" + hint + "\n");
  }

  private List<CliCommand> commands(Group group) {
    return group.commands().get().stream()
        .filter(command -> command.tools().contains(tool))
        .toList();
  }

  private String overview() {
    StringBuilder text = new StringBuilder(usage("<command> [<command options>]"));
    text.append("\nAvailable commands:\n");
    for (Group group : GROUPS) {
      List<CliCommand> commands = commands(group);
      text.append(commands.isEmpty() ? "" : "\n" + group.title() + ":\n\n");
      commands.forEach(
          command -> text.append("   %-34s%s\n".formatted(command.name(), command.summary())));
    }
    return text
        + "\nUse '%s help <command>' to learn more about a command, and 'version' for the version\n"
            .formatted(tool.program);
  }

  private String help(CliCommand command) {
    return usage(command.usage()) + "\n" + command.summary() + ".\n\n" + GENERAL_OPTIONS;
  }

  private String usage(String command) {
    return "\nUsage\n\n"
        + tool.program
        + " [--node <node>] [--longnames] [--quiet] "
        + command
        + "\n";
  }

  /** Unlike RabbitMQ's, an error does not repeat the arguments, which may hold a password. */
  private int report(CliFailure failure, CliArguments args) {
    out.flush();
    if (args.option("formatter", "").equals("json")) {
      err.println(
          CliJson.write(
              JsonMappers.object().put("result", "error").put("message", failure.getMessage())));
    } else {
      err.println(failure.heading + failure.getMessage());
      CliCommand command = failure.isAboutArguments() ? find(args.command()) : null;
      err.print(command == null ? "" : usage(command.usage()));
    }
    return failure.exitCode;
  }
}
