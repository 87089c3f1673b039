package io.castellan.server.cli;

import static io.castellan.server.config.ClientProperties.SERVERS;

import io.castellan.server.cli.ClusterTarget.Source;
import io.castellan.server.config.ClientProperties;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a command line says about one cluster, and the rules that make a target of it. No default
 * replaces what the user gave, and a profile's login goes only to that profile's cluster.
 */
public record ClusterArguments(Argument servers, Argument config, Argument profile) {
  private static final String LOCAL = "localhost:9092";

  /** The keys with which other programs' files name a cluster. */
  private static final String ADDRESS_KEYS =
      "(?i).*(bootstrap|broker.?list).*|(.*[._])?(brokers?|servers?|hosts?|listeners)|zookeeper.connect";

  /** An option, whose value is null if it was not given. */
  public record Argument(String option, @Nullable String value) {
    public Argument {
      if (value != null && value.isBlank()) {
        throw new ConfigException(option + " is empty. Is a shell variable not set?");
      }
    }
  }

  /** Returns whether any of the options was given. */
  public boolean isGiven() {
    return servers.value != null || config.value != null || profile.value != null;
  }

  public ClusterTarget resolve(Invocation call) {
    Profiles profiles = new Profiles(call.environment());
    if (profile.value != null) {
      return namedProfile(profile.value, call);
    } else if (config.value != null) {
      return fromFile(Path.of(config.value), call);
    } else if (servers.value != null) {
      return new ClusterTarget(
          brokers(servers), KafkaClientSecurityConfig.NONE, Map.of(), servers.option);
    }
    String ambient = profiles.ambient();
    if (ambient == null) {
      return local(KafkaClientSecurityConfig.NONE, Map.of());
    }
    String chooser =
        call.environment().containsKey(Profiles.VARIABLE)
            ? Profiles.VARIABLE
            : "castellan profile use";
    if (ambient.isBlank()) {
      throw new ConfigException(
          "The name from " + chooser + " is empty. Name a profile, or unset it");
    }
    try {
      return fromProfile(ambient, Source.AMBIENT, call);
    } catch (ConfigException e) {
      throw e.withMessage(e.getMessage() + " (" + chooser + " has chosen this profile)");
    }
  }

  private ClusterTarget namedProfile(String name, Invocation call) {
    if (config.value != null) {
      throw new ConfigException("Give either " + profile.option + " or " + config.option);
    }
    ClusterTarget target = fromProfile(name, Source.FILE, call);
    if (servers.value == null) {
      return target;
    } else if (!target.servers().containsAll(brokers(servers))) {
      throw new ConfigException(
          "%s names other brokers than %s. Give one of them, or use the profile's login there with %s %s"
              .formatted(
                  servers.option,
                  target,
                  config.option,
                  new Profiles(call.environment()).file(name)));
    }
    return new ClusterTarget(
        brokers(servers), target.security(), target.properties(), target.origin());
  }

  private static ClusterTarget fromProfile(String name, Source source, Invocation call) {
    Path file = new Profiles(call.environment()).existing(name);
    ClientProperties client = read(file, call);
    return new ClusterTarget(
        listed(file, client), client.security(), client.values(), "profile " + name, source);
  }

  private ClusterTarget fromFile(Path file, Invocation call) {
    ClientProperties client = read(file, call);
    if (servers.value != null) { // It wins, as in Apache's tools.
      return new ClusterTarget(
          brokers(servers), client.security(), client.values(), servers.option);
    } else if (client.values().containsKey(SERVERS)) {
      return new ClusterTarget(
          listed(file, client), client.security(), client.values(), file.toString(), Source.FILE);
    }
    String remedy = ". Set %s there, or add %s".formatted(SERVERS, servers.option);
    boolean localBroker = isLocalBroker(client.values());
    for (String key : client.values().keySet()) {
      if ((key.matches(ADDRESS_KEYS) && !localBroker)
          || SERVERS.equals(ClientProperties.intendedKey(key))) {
        throw new ConfigException(file + " has " + key + " but no " + SERVERS + remedy);
      }
    }
    String ambient = new Profiles(call.environment()).ambient();
    if (ambient != null) {
      throw new ConfigException(
          "%s names no brokers, so it could be for %s or for profile %s%s"
              .formatted(file, LOCAL, ambient, remedy));
    }
    return local(client.security(), client.values());
  }

  /** Returns whether this is the server.properties of a broker at the default address. */
  private static boolean isLocalBroker(Map<String, String> keys) {
    return keys.containsKey("listeners")
        ? keys.get("listeners").matches(".*://(|localhost|127.0.0.1|0.0.0.0):9092\\b.*")
        : keys.containsKey("log.dirs");
  }

  private static ClientProperties read(Path file, Invocation call) {
    return ClientProperties.read(file, call.environment(), call.terminal()::notice);
  }

  private static List<HostPort> listed(Path file, ClientProperties client) {
    String list = client.values().getOrDefault(SERVERS, "");
    if (list.isBlank()) {
      throw new ConfigException(file + " names no brokers. Set " + SERVERS + " there");
    }
    return CommandLineParser.brokers(file + ": " + SERVERS, list);
  }

  private static List<HostPort> brokers(Argument list) {
    return CommandLineParser.brokers(list.option, Objects.requireNonNull(list.value));
  }

  private static ClusterTarget local(
      KafkaClientSecurityConfig security, Map<String, String> properties) {
    return new ClusterTarget(
        CommandLineParser.brokers(LOCAL), security, properties, "the default", Source.DEFAULT);
  }
}
