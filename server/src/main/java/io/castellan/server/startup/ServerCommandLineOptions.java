package io.castellan.server.startup;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.PortOffset;
import io.castellan.server.config.SchemaRegistryConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of the {@code run} and {@code check} commands.
 *
 * @param zooCfg the ZooKeeper config file, or null to run without ZooKeeper
 * @param serverProperties the broker config file, or null to run without a broker
 * @param fromEnv whether the config comes from environment variables instead of files
 * @param overrides {@code key=value} pairs that override server.properties
 * @param standaloneRegistry the file of a schema registry that is the only server, or null
 */
public record ServerCommandLineOptions(
    @Nullable Path zooCfg,
    @Nullable Path serverProperties,
    boolean fromEnv,
    List<String> overrides,
    PortOffset portOffset,
    @Nullable Path standaloneRegistry) {

  /** What {@code bin/schema-registry-start} passes, with its file and nothing else. */
  private static final String STANDALONE_REGISTRY = "--standalone-registry";

  /**
   * Parses {@code [--zoo-cfg FILE] [--server-properties FILE] [--from-env] [--port-offset N]
   * [--amqp] [--mqtt] [--stomp] [--rabbitmq-conf FILE] [--schema-registry]
   * [--schema-registry-properties FILE] [--override key=value]…}. The options for AMQP and the
   * registry become overrides.
   *
   * @throws ConfigException naming the invalid argument
   */
  public static ServerCommandLineOptions parse(List<String> arguments) {
    if (arguments.size() == 2 && arguments.get(0).equals(STANDALONE_REGISTRY)) {
      return new ServerCommandLineOptions(
          null, null, false, List.of(), PortOffset.NONE, Path.of(arguments.get(1)));
    }
    Path zooCfg = null;
    Path serverProperties = null;
    boolean fromEnv = false;
    PortOffset offset = PortOffset.NONE;
    boolean registry = false;
    String registryFile = null;
    List<String> overrides = new ArrayList<>();
    for (int i = 0; i < arguments.size(); i++) {
      String option = arguments.get(i);
      if (option.equals("--from-env")) {
        fromEnv = true;
        continue;
      }
      if (option.equals("--amqp")) {
        enableAmqp(overrides);
        continue;
      }
      if (option.equals("--mqtt") || option.equals("--stomp")) {
        enableAmqp(overrides);
        overrides.add(ServerConfig.enableKey(option.substring(2)) + "=true");
        continue;
      }
      if (option.equals("--schema-registry")) {
        registry = true;
        continue;
      }
      int equals = option.startsWith("--") ? option.indexOf('=') : -1;
      String name = equals < 0 ? option : option.substring(0, equals);
      String value = equals < 0 ? "" : option.substring(equals + 1);
      if (equals < 0) {
        if (i + 1 == arguments.size()) {
          throw new ConfigException(
              option
                  + ": "
                  + (isOption(name) ? "the option requires a value" : "unknown argument"));
        }
        value = arguments.get(++i);
      }
      switch (name) {
        case "--zoo-cfg" -> zooCfg = Path.of(value);
        case "--server-properties" -> serverProperties = Path.of(value);
        case "--rabbitmq-conf" -> {
          enableAmqp(overrides);
          overrides.add(ServerConfig.AMQP_FILE + "=" + value);
        }
        case "--schema-registry-properties" -> registryFile = value;
        case "--port-offset" -> offset = PortOffset.parse(value);
        case "--override" -> overrides.add(value);
        default -> throw new ConfigException(name + ": unknown argument");
      }
    }
    if (offset.value() > 0 && (fromEnv || registryFile != null)) {
      throw new ConfigException(
          "--port-offset cannot be used with --from-env or --schema-registry-properties. Set the ports there");
    }
    if (registryFile != null) {
      overrides.add(0, SchemaRegistryConfig.FILE + "=" + registryFile);
    } else if (registry) {
      // First, so that an override can choose another address.
      overrides.add(
          0,
          SchemaRegistryConfig.LISTENER
              + "="
              + (fromEnv
                  ? SchemaRegistryConfig.CONTAINER_LISTENER
                  : "127.0.0.1:" + offset.move(8081)));
    }
    if (fromEnv) {
      if (zooCfg != null || serverProperties != null) {
        throw new ConfigException(
            "--from-env cannot be used with --zoo-cfg or --server-properties. Use either variables"
                + " or files");
      }
      return new ServerCommandLineOptions(null, null, true, List.copyOf(overrides), offset, null);
    }
    if (zooCfg == null && serverProperties == null) {
      throw new ConfigException(
          "No config file given. Pass --zoo-cfg FILE, --server-properties FILE, or both");
    }
    if (serverProperties == null && overrides.contains(ServerConfig.AMQP_ENABLE + "=true")) {
      throw new ConfigException(
          "AMQP keeps its queues in the broker's logs. Add --server-properties FILE, or run rabbitmq-server");
    }
    if (serverProperties == null && (registry || registryFile != null)) {
      throw new ConfigException(
          "The schema registry keeps its schemas in a topic. Add --server-properties FILE, or run schema-registry-start");
    }
    if (serverProperties == null && !overrides.isEmpty()) {
      throw new ConfigException(
          "--override: "
              + overrides.get(0)
              + " cannot be applied without a broker config. Add --server-properties FILE");
    }
    return new ServerCommandLineOptions(
        zooCfg, serverProperties, false, List.copyOf(overrides), offset, null);
  }

  /** Several options imply it, and a repeated override would get a warning. */
  private static void enableAmqp(List<String> overrides) {
    String override = ServerConfig.AMQP_ENABLE + "=true";
    overrides.remove(override);
    overrides.add(override);
  }

  private static boolean isOption(String name) {
    return name.equals("--zoo-cfg")
        || name.equals("--server-properties")
        || name.equals("--rabbitmq-conf")
        || name.equals("--schema-registry-properties")
        || name.equals("--port-offset")
        || name.equals("--override");
  }
}
