package io.castellan.server.amqp.ctl;

import static io.castellan.server.amqp.ctl.CliCommand.plugins;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.json.JsonMappers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * The commands of {@code rabbitmq-plugins}. They edit the {@code enabled_plugins} file themselves,
 * and then ask the node to read it, if it is running.
 */
final class PluginCommands {
  private static final String ROUTE = "/node/plugins";
  private static final String MODES = " [--offline] [--online]";

  static final List<CliCommand> ALL =
      List.of(
          plugins(
              "list [<pattern>] [--verbose] [--minimal] [--enabled] [--implicitly-enabled]",
              "Lists the supported plug-ins and their state",
              PluginCommands::list),
          plugins(
              "enable [<plugin>...] [--all]" + MODES, "Enables plug-ins", PluginCommands::enable),
          plugins(
              "disable [<plugin>...] [--all]" + MODES,
              "Disables plug-ins",
              PluginCommands::disable),
          plugins(
              "set [<plugin>...]" + MODES,
              "Enables these plug-ins and disables all others",
              PluginCommands::set),
          plugins(
              "is_enabled <plugin>..." + MODES,
              "Checks that plug-ins are enabled",
              PluginCommands::isEnabled));

  /**
   * The plug-ins before a change.
   *
   * @param fixed those that the options or keys of the node's broker turn on
   * @param running null if the node was not asked or did not answer
   */
  private record State(
      Path file, SortedSet<String> enabled, List<String> fixed, @Nullable List<String> running) {
    SortedSet<String> effective(Collection<String> listed) {
      SortedSet<String> all = Plugins.withDependencies(listed);
      all.addAll(fixed);
      return all;
    }
  }

  private PluginCommands() {}

  private static State state(CliContext s) {
    CliArguments args = s.args();
    if (args.has("online") && args.has("offline")) {
      throw CliFailure.badArgument("Cannot set both online and offline");
    }
    JsonNode node = null;
    if (!args.has("offline")) {
      node = args.has("online") ? s.client().get(ROUTE) : s.client().getIfUp(ROUTE);
    }
    if (node == null) {
      String usual = s.environment().enabledPluginsFile().toString();
      Path file = Path.of(args.option("enabled-plugins-file", usual));
      return new State(file, Plugins.read(file), List.of(), null);
    }
    return new State(
        Path.of(node.path("file").asText()),
        new TreeSet<>(CliJson.texts(node.path("enabled"))),
        CliJson.texts(node.path("fixed")),
        CliJson.texts(node.path("running")));
  }

  private static SortedSet<String> supported() {
    SortedSet<String> names = new TreeSet<>(Plugins.OPTIONAL);
    names.addAll(Plugins.BUILT_IN);
    names.addAll(Plugins.SHOVELS);
    names.addAll(Plugins.PROTOCOLS);
    return names;
  }

  private static void list(CliContext s) {
    CliArguments args = s.args();
    String pattern = args.size() == 0 ? ".*" : args.get(0);
    s.banner("Listing plugins with pattern \"%s\" ...", pattern);
    State state = state(s);
    Set<String> implied = state.effective(state.enabled());
    SortedSet<String> names = supported();
    try {
      names.removeIf(Pattern.compile(pattern).asPredicate().negate());
    } catch (PatternSyntaxException e) {
      throw CliFailure.badArgument("Invalid regular expression: " + e.getDescription());
    }
    if (args.has("enabled") || args.has("implicitly-enabled")) {
      names.retainAll(args.has("enabled") ? state.enabled() : implied);
    }
    List<String> lines = new ArrayList<>();
    if (!args.has("minimal") && !args.has("quiet") && !args.has("silent")) {
      lines.add(" Configured: E = explicitly enabled; e = implicitly enabled");
      lines.add(
          state.running() == null
              ? " | Status: [failed to contact " + s.node() + " - status not shown]"
              : " | Status: * = running on " + s.node());
      lines.add(" |/");
    }
    ObjectNode json =
        JsonMappers.object().put("status", state.running() == null ? "node_down" : "running");
    ArrayNode rows = json.put("format", "normal").putArray("plugins");
    int width = names.stream().mapToInt(String::length).max().orElse(0);
    for (String name : names) {
      boolean explicit = state.enabled().contains(name);
      boolean running =
          state.running() != null
              && (Plugins.BUILT_IN.contains(name) ? implied : state.running()).contains(name);
      String marks = (explicit ? "E" : implied.contains(name) ? "e" : " ") + (running ? "*" : " ");
      String padded = name + " ".repeat(width - name.length());
      lines.add(
          args.has("minimal")
              ? name
              : "[" + marks + "] " + padded + " " + AmqpBroker.RABBITMQ_VERSION);
      rows.addObject()
          .put(
              "enabled", explicit ? "enabled" : implied.contains(name) ? "implicit" : "not_enabled")
          .put("name", name)
          .put("running", running)
          .put("version", AmqpBroker.RABBITMQ_VERSION);
    }
    if (s.isJson() || !lines.isEmpty()) {
      s.result(String.join("\n", lines), json);
    }
  }

  private static void enable(CliContext s) {
    Collection<String> names = chosen(s.args(), supported());
    announce(s, "Enabling", names);
    checkEnabling(s, names);
    State state = state(s);
    SortedSet<String> next = new TreeSet<>(state.enabled());
    next.addAll(names);
    apply(s, state, next);
  }

  private static void disable(CliContext s) {
    State state = state(s);
    Collection<String> names = chosen(s.args(), state.enabled());
    announce(s, "Disabling", names);
    for (String name : state.fixed()) {
      if (Plugins.PROTOCOLS.contains(name) && (s.args().has("all") || names.contains(name))) {
        throw CliFailure.error(
            CliFailure.CONFIG,
            "%1$s is turned on by --%2$s or castellan.%2$s.enable. Start the node without it"
                .formatted(name, name.substring(name.lastIndexOf('_') + 1)));
      }
    }
    // What is not supported is not running, but a misspelled name must not pass for that.
    requireKnown(names.stream().filter(name -> !state.enabled().contains(name)).toList());
    SortedSet<String> next = new TreeSet<>(state.enabled());
    next.removeIf(
        name -> Plugins.withDependencies(List.of(name)).stream().anyMatch(names::contains));
    apply(s, state, next);
  }

  private static void set(CliContext s) {
    announce(s, "Enabling", s.args().values());
    checkEnabling(s, s.args().values());
    apply(s, state(s), new TreeSet<>(s.args().values()));
  }

  private static Collection<String> chosen(CliArguments args, Collection<String> all) {
    if (args.has("all") == (args.size() > 0)) {
      throw args.has("all")
          ? CliFailure.badArgument("Cannot set both --all and a list of plugins")
          : CliFailure.usage("not enough arguments.");
    }
    return args.has("all") ? all : args.values();
  }

  private static void announce(CliContext s, String verb, Collection<String> names) {
    s.banner("%s plugins on node %s:\n%s", verb, s.node(), String.join("\n", names));
  }

  /** Treats a plug-in that is not supported as the node does when it finds it in the file. */
  private static void checkEnabling(CliContext s, Collection<String> names) {
    requireKnown(names);
    if (names.contains(Plugins.TRUST_STORE)) {
      throw CliFailure.error(CliFailure.SOFTWARE, Plugins.TRUST_STORE_REFUSAL);
    }
    names.stream()
        .filter(name -> !Plugins.isSupported(name))
        .forEach(name ->
            s.err().println("Warning: " + Plugins.whyUnsupported(name) + " and is ignored"));
  }

  private static void requireKnown(Collection<String> names) {
    List<String> problems =
        names.stream().filter(name -> !Plugins.exists(name)).map(Plugins::whyUnsupported).toList();
    if (!problems.isEmpty()) {
      throw CliFailure.error(CliFailure.SOFTWARE, String.join("\n", problems));
    }
  }

  private static void apply(CliContext s, State state, SortedSet<String> next) {
    if (!next.equals(state.enabled())) {
      write(s, state.file(), state.enabled(), next);
    }
    SortedSet<String> before = state.effective(state.enabled());
    SortedSet<String> after = state.effective(next);
    List<String> enabled = after.stream().filter(name -> !before.contains(name)).toList();
    List<String> disabled = before.stream().filter(name -> !after.contains(name)).toList();
    boolean online = state.running() != null;
    if (online) {
      applyOnline(s, state, next);
    }
    StringBuilder text =
        new StringBuilder(
            after.isEmpty() ? "All plugins have been disabled.\n" : listing("configured", after));
    text.append("Applying plugin configuration to ").append(s.node()).append("...\n");
    if (enabled.isEmpty() && disabled.isEmpty()) {
      text.append(
          s.args().command().equals("set") ? "nothing to do." : "Plugin configuration unchanged.");
    } else {
      text.append(listing("enabled", enabled)).append(listing("disabled", disabled)).append('\n');
      if (online) {
        text.append(disabled.isEmpty() ? "" : "stopped " + disabled.size() + " plugins");
        text.append(disabled.isEmpty() || enabled.isEmpty() ? "" : " and ");
        text.append(enabled.isEmpty() ? "." : "started " + enabled.size() + " plugins.");
      } else {
        text.append("set " + after.size() + " plugins.\n");
        text.append("Offline change; changes will take effect at broker restart.");
      }
    }
    ObjectNode json = JsonMappers.object().put("mode", online ? "online" : "offline");
    json.set("set", CliJson.array(after));
    json.set("enabled", CliJson.array(enabled));
    json.set("disabled", CliJson.array(disabled));
    s.result(text.toString(), json);
  }

  /** Takes the change back if a plug-in that the command names cannot start. */
  private static void applyOnline(CliContext s, State state, Set<String> next) {
    JsonNode failed = NodeClient.body(s.client().send("PUT", ROUTE, "")).path("failed");
    Set<String> named =
        s.args().command().equals("disable")
            ? Set.of()
            : Plugins.withDependencies(s.args().has("all") ? next : s.args().values());
    for (var failure : failed.properties()) {
      String text = failure.getKey() + " cannot start: " + failure.getValue().asText();
      if (named.contains(failure.getKey())) {
        if (!next.equals(state.enabled())) {
          write(s, state.file(), next, state.enabled());
          NodeClient.body(s.client().send("PUT", ROUTE, ""));
        }
        throw CliFailure.error(CliFailure.SOFTWARE, text);
      }
      s.err().println("Warning: " + text);
    }
  }

  private static void write(CliContext s, Path file, Set<String> old, Set<String> next) {
    if (!Plugins.read(file).equals(old)) {
      throw CliFailure.error(
          CliFailure.CONFIG,
          file + " is not the file that " + s.node() + " reads. Run this command on its host");
    }
    try {
      Plugins.write(file, next);
    } catch (IOException e) {
      throw CliFailure.error(CliFailure.SOFTWARE, "Cannot write " + file + ": " + e);
    }
  }

  private static String listing(String verb, Collection<String> names) {
    return names.isEmpty()
        ? ""
        : "The following plugins have been " + verb + ":\n  " + String.join("\n  ", names) + "\n";
  }

  private static void isEnabled(CliContext s) {
    List<String> names = s.args().values();
    s.banner("Asking node %s if %s enabled...", s.node(), subject(names).toLowerCase(Locale.ROOT));
    State state = state(s);
    Set<String> enabled = state.effective(state.enabled());
    enabled.retainAll(supported());
    List<String> missing = names.stream().filter(name -> !enabled.contains(name)).toList();
    if (!missing.isEmpty()) {
      throw CliFailure.error(
          CliFailure.UNAVAILABLE,
          "%s not enabled on node %s. Enabled plugins and dependencies: %s"
              .formatted(subject(missing), s.node(), String.join(", ", enabled)));
    }
    s.message("%s enabled on node %s", subject(names), s.node());
  }

  private static String subject(List<String> names) {
    return (names.size() == 1 ? "Plugin %s is" : "Plugins %s are")
        .formatted(String.join(", ", names));
  }
}
