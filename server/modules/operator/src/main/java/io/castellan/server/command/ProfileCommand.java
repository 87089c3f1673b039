package io.castellan.server.command;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.CommandRunner;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Profiles;
import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.TextTable;
import io.castellan.server.config.ClientProperties;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigFileEditor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code castellan profile}. It connects to no cluster. */
@Command(
    name = "profile",
    description =
        "Saves a cluster's address and login under a name, for --profile and CASTELLAN_PROFILE.",
    subcommands = {
      ProfileCommand.ListAll.class,
      ProfileCommand.Show.class,
      ProfileCreator.class,
      ProfileCommand.Use.class,
      ProfileCommand.Delete.class
    })
public final class ProfileCommand {
  /** Any other key may hold a secret, if only because it is misspelled. */
  private static final String PUBLIC_KEYS =
      "bootstrap\\.servers|acks|config\\.providers|.*\\.(protocols?|mechanism|location|type|url|algorithm|source|class|name|user|id|ms|bytes|size)";

  record Summary(
      String name,
      boolean current,
      @Nullable String servers,
      @Nullable String protocol,
      @Nullable String user,
      @Nullable String problem) {}

  record Details(String name, String file, @Nullable String user, Map<String, String> properties) {}

  @Command(name = "list", description = "Lists the profiles, and marks the one that applies.")
  static final class ListAll implements CommandAction {
    @Mixin OutputOptions output = new OutputOptions();

    @Override
    public int run(Invocation call) {
      Profiles profiles = new Profiles(call.environment());
      List<Summary> all = profiles.names().stream().map(name -> summarize(profiles, name)).toList();
      TextTable table = new TextTable("PROFILE", "CURRENT", "BROKERS", "PROTOCOL", "USER");
      all.forEach(row ->
          table.add(row.name, row.current ? "yes" : "", row.servers, row.protocol, row.user));
      output.print(call.terminal(), all, () -> table.print(call.terminal()));
      List<String> problems = all.stream().map(Summary::problem).filter(Objects::nonNull).toList();
      problems.forEach(call.terminal()::notice);
      return problems.isEmpty() ? 0 : CommandRunner.EXIT_FAILURE;
    }

    private static Summary summarize(Profiles profiles, String name) {
      boolean current = name.equals(profiles.ambient());
      try {
        Details profile = describe(profiles, name);
        return new Summary(
            name,
            current,
            profile.properties.get(ClientProperties.SERVERS),
            profile.properties.getOrDefault(ClientProperties.PROTOCOL, "PLAINTEXT"),
            profile.user,
            null);
      } catch (ConfigException e) {
        return new Summary(name, current, null, null, null, e.getMessage());
      }
    }
  }

  @Command(name = "show", description = "Shows a profile's file, without its secrets.")
  static final class Show implements CommandAction {
    @Parameters(
        paramLabel = "PROFILE",
        arity = "0..1",
        description = "The profile (default: the one that applies)")
    @Nullable String name;

    @Mixin OutputOptions output = new OutputOptions();

    @Override
    public int run(Invocation call) {
      Profiles profiles = new Profiles(call.environment());
      String chosen = name == null ? profiles.ambient() : name;
      if (chosen == null) {
        throw new ConfigException("No profile is current. Name one of castellan profile list");
      }
      Details profile = describe(profiles, chosen);
      Terminal terminal = call.terminal();
      output.print(
          terminal,
          profile,
          () -> {
            terminal.print("# " + profile.file);
            profile.properties.forEach((key, value) -> terminal.print(key + "=" + value));
          });
      return 0;
    }
  }

  @Command(name = "use", description = "Chooses the profile of commands that name no cluster.")
  static final class Use implements CommandAction {
    @Parameters(paramLabel = "PROFILE", arity = "0..1", description = "The profile")
    @Nullable String name;

    @Option(names = "--none", description = "Go back to localhost:9092")
    boolean none;

    @Override
    public int run(Invocation call) throws IOException {
      if (none == (name != null)) {
        throw new ConfigException("Give either a profile or --none");
      }
      use(name, call);
      return 0;
    }
  }

  @Command(name = "delete", description = "Deletes a profile, with its login.")
  static final class Delete implements CommandAction {
    @Parameters(paramLabel = "PROFILE", description = "The profile")
    String name = "";

    @Mixin Confirmation confirmation = new Confirmation();

    @Override
    public int run(Invocation call) throws IOException {
      Profiles profiles = new Profiles(call.environment());
      Path file = profiles.existing(name);
      confirmation.require(call.terminal(), "delete " + file);
      Files.delete(file);
      call.terminal().print("Deleted profile " + name + ".");
      if (name.equals(profiles.current())) {
        use(null, call);
      }
      return 0;
    }
  }

  static void use(@Nullable String name, Invocation call) throws IOException {
    ClusterTarget target =
        name == null ? null : ClusterOptions.choice(null, null, name).resolve(call);
    Profiles profiles = new Profiles(call.environment());
    profiles.use(name);
    call.terminal()
        .print(
            "Commands that name no cluster now use "
                + Objects.toString(target, "localhost:9092")
                + ".");
    if (!Objects.equals(name, profiles.ambient())) {
      call.terminal().notice(Profiles.VARIABLE + " overrides that in this shell");
    }
  }

  private static Details describe(Profiles profiles, String name) {
    Path file = profiles.existing(name);
    Map<String, String> written = new ConfigFileEditor(file).values();
    Map<String, String> shown = new TreeMap<>();
    written.forEach((key, value) -> {
      // A line that has lost its continuation mark makes a key of a piece of a secret.
      if (key.matches("[a-z]+([._][a-z0-9]+)+|acks")) {
        shown.put(
            key,
            key.matches(PUBLIC_KEYS) ? value.replaceAll("(?s)//.*@", "//[hidden]@") : "[hidden]");
      }
    });
    return new Details(name, file.toString(), userOf(written.get("sasl.jaas.config")), shown);
  }

  static @Nullable String userOf(@Nullable String jaas) {
    try {
      return jaas == null ? null : JaasSection.parse("KafkaClient", jaas).option("username");
    } catch (IllegalArgumentException e) {
      return null; // It may be a reference to a config provider.
    }
  }
}
