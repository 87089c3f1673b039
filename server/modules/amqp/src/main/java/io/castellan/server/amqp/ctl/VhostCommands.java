package io.castellan.server.amqp.ctl;

import static io.castellan.server.amqp.ctl.CliCommand.both;
import static io.castellan.server.amqp.ctl.CliCommand.ctl;
import static io.castellan.server.amqp.ctl.NodeClient.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.config.ConfigFileCharsetDecoder;
import io.castellan.server.http.HttpApi.Response;
import io.castellan.server.json.JsonMappers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.StringJoiner;

/** The commands for vhosts, and for the definitions as a whole. */
final class VhostCommands {
  private static final String METADATA =
      " [--description <text>] [--tags <tag>,<tag>] [--default-queue-type classic|quorum|stream]";

  static final List<CliCommand> ALL =
      List.of(
          ctl("add_vhost <vhost>" + METADATA, "Creates a vhost", VhostCommands::add),
          ctl(
              "delete_vhost <vhost>",
              "Deletes a vhost and everything in it",
              VhostCommands::delete),
          ctl(
              "update_vhost_metadata <vhost>" + METADATA,
              "Changes a vhost's description, tags or default queue type",
              VhostCommands::updateMetadata),
          ctl(
              "set_vhost_tags <vhost> [<tag>...]",
              "Replaces a vhost's tags",
              VhostCommands::setTags),
          ctl(
              "enable_vhost_protection_from_deletion <vhost>",
              "Protects a vhost from deletion",
              s -> protect(s, true)),
          ctl(
              "disable_vhost_protection_from_deletion <vhost>",
              "Lets a vhost be deleted",
              s -> protect(s, false)),
          both("list_vhosts [<column>...]", "Lists vhosts", VhostCommands::list),
          ctl(
              "trace_on [--vhost <vhost>]",
              "Copies a vhost's messages to the exchange amq.rabbitmq.trace",
              s -> trace(s, true)),
          ctl("trace_off [--vhost <vhost>]", "Stops tracing", s -> trace(s, false)),
          ctl(
              "import_definitions [<file>] [--format json] [--skip-if-unchanged]",
              "Imports definitions from a file or standard input",
              VhostCommands::importDefinitions),
          ctl(
              "export_definitions <file> [--format json]",
              "Exports the definitions to a file, or to standard output if it is -",
              VhostCommands::exportDefinitions));

  private VhostCommands() {}

  private static void add(CliContext s) {
    String name = s.args().get(0);
    s.banner("Adding vhost \"%s\" ...", name);
    if (s.client().find(api("vhosts", name)) == null) {
      s.client().put(api("vhosts", name), metadata(s.args()));
    }
  }

  private static void delete(CliContext s) {
    String name = s.args().get(0);
    s.banner("Deleting vhost \"%s\" ...", name);
    if (!s.client().delete(api("vhosts", name))) {
      throw CliFailure.noVhost(name);
    }
  }

  private static void updateMetadata(CliContext s) {
    ObjectNode change = metadata(s.args());
    if (change.isEmpty()) {
      throw CliFailure.usage("not enough arguments.");
    }
    s.banner("Updating metadata of vhost \"%s\" ...", s.args().get(0));
    update(s, s.args().get(0), change);
  }

  private static void setTags(CliContext s) {
    List<String> tags = s.args().from(1);
    s.banner("Setting tags for virtual host \"%s\" to %s ...", s.args().get(0), tags);
    update(s, s.args().get(0), JsonMappers.object().put("tags", String.join(",", tags)));
  }

  private static void protect(CliContext s, boolean on) {
    String name = s.vhost(s.args().get(0)).path("name").asText();
    s.banner("%s deletion protection of vhost \"%s\" ...", on ? "Enabling" : "Disabling", name);
    NodeClient.body(
        s.client().send(on ? "POST" : "DELETE", api("vhosts", name, "deletion", "protection"), ""));
  }

  private static void trace(CliContext s, boolean on) {
    String vhost = s.args().vhost();
    s.banner("%s tracing for vhost \"%s\" ...", on ? "Starting" : "Stopping", vhost);
    update(s, vhost, JsonMappers.object().put("tracing", on));
    s.message("Trace %s for vhost %s", on ? "enabled" : "disabled", vhost);
  }

  private static ObjectNode metadata(CliArguments args) {
    ObjectNode metadata = JsonMappers.object();
    for (String option : List.of("description", "tags", "default-queue-type")) {
      if (args.has(option)) {
        metadata.put(option.replace('-', '_'), args.option(option, ""));
      }
    }
    return metadata;
  }

  /** The API resets the fields that a request leaves out. */
  private static void update(CliContext s, String name, ObjectNode change) {
    ObjectNode vhost = (ObjectNode) s.vhost(name);
    vhost.retain("description", "tags", "default_queue_type", "tracing").setAll(change);
    s.client().put(api("vhosts", name), vhost);
  }

  private static void list(CliContext s) {
    CliTable table =
        CliTable.choose(
            s,
            "name",
            "tracing description tags default_queue_type cluster_state protected_from_deletion");
    s.banner("Listing vhosts ...");
    table.print(s.client().get(api("vhosts")));
  }

  private static void importDefinitions(CliContext s) {
    requireJson(s.args());
    String file = s.args().size() == 0 ? "-" : s.args().get(0);
    boolean piped = file.equals("-");
    if (!piped && !Files.exists(Path.of(file))) {
      throw CliFailure.badArgument("File " + file + " does not exist");
    }
    s.banner(
        "Importing definitions in JSON from %s ...",
        piped ? "standard input" : "a file at \"" + file + "\"");
    String definitions;
    try {
      byte[] bytes = piped ? s.in().readAllBytes() : Files.readAllBytes(Path.of(file));
      definitions = decode(bytes);
    } catch (IOException e) {
      throw CliFailure.error(CliFailure.DATA_ERROR, "Cannot read " + file + ": " + e);
    }
    Response response = s.client().send("POST", api("definitions"), definitions);
    if (!response.isSuccess()) {
      throw CliFailure.error(CliFailure.DATA_ERROR, NodeClient.reason(response));
    }
    s.message("Successfully imported the definitions.");
  }

  /** Accepts the encodings that the server does. PowerShell's redirection writes UTF-16. */
  private static String decode(byte[] bytes) {
    StringJoiner text = new StringJoiner("\n");
    int number = 0;
    for (ConfigFileCharsetDecoder.Line line : ConfigFileCharsetDecoder.of(bytes).lines()) {
      number++;
      if (!line.charset().name().startsWith("UTF")) {
        throw CliFailure.error(CliFailure.DATA_ERROR, "Line " + number + " is not valid UTF-8");
      }
      text.add(line.text());
    }
    return text.toString();
  }

  private static void exportDefinitions(CliContext s) {
    requireJson(s.args());
    String file = s.args().get(0);
    if (file.equals("-")) {
      s.out().println(CliJson.write(s.client().get(api("definitions"))));
      return;
    }
    s.banner("Exporting definitions in JSON to a file at \"%s\" ...", file);
    try {
      Files.writeString(Path.of(file), CliJson.write(s.client().get(api("definitions"))));
    } catch (IOException e) {
      throw CliFailure.error(CliFailure.DATA_ERROR, "Cannot write " + file + ": " + e);
    }
  }

  private static void requireJson(CliArguments args) {
    if (!args.option("format", "json").equalsIgnoreCase("json")) {
      throw CliFailure.badArgument("Only the format json is supported");
    }
  }
}
