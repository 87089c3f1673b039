package io.castellan.server.cli;

import io.castellan.server.cli.ClusterArguments.Argument;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which every command finds its cluster and its login. */
public final class ClusterOptions {

  @Option(
      names = "--bootstrap-server",
      paramLabel = "HOST:PORT,…",
      description =
          "One or more brokers (default: those of the profile or file, or else localhost:9092)")
  @Nullable String servers;

  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      description =
          "Client properties, as for Apache Kafka's tools: bootstrap.servers, security.protocol, ssl.* and sasl.*")
  @Nullable String config;

  @Option(
      names = "--profile",
      paramLabel = "PROFILE",
      description =
          "A saved cluster and login (default: CASTELLAN_PROFILE, or the current profile)")
  @Nullable String profile;

  /** Returns the cluster that the user has chosen. Call it once: the file may be a pipe. */
  public ClusterTarget resolve(Invocation call) {
    return choice(servers, config, profile).resolve(call);
  }

  /** Returns whether any of these options was given. */
  public boolean isGiven() {
    return choice(servers, config, profile).isGiven();
  }

  /**
   * Returns the options as they were given, each after a space, for a command that is suggested.
   */
  public String asArguments() {
    return argument("--bootstrap-server", servers)
        + argument("--command-config", config)
        + argument("--profile", profile);
  }

  private static String argument(String option, @Nullable String value) {
    if (value == null) {
      return "";
    }
    boolean isPlain = value.matches("[\\w.,:/@+-]+");
    return " " + option + " " + (isPlain ? value : "'" + value.replace("'", "'\\''") + "'");
  }

  /** Returns the choice that these values of the three options make. */
  public static ClusterArguments choice(
      @Nullable String servers, @Nullable String config, @Nullable String profile) {
    return new ClusterArguments(
        new Argument("--bootstrap-server", servers),
        new Argument("--command-config", config),
        new Argument("--profile", profile));
  }
}
