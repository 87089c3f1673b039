package io.castellan.server.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the files of {@code castellan console --cluster NAME=FILE}. Each cluster gets a config of
 * its own, and inherits no address or credentials of another.
 */
public final class ConsoleClusters {
  private static final String BROKERS = "bootstrap.servers";
  private static final String ZOOKEEPER = "zookeeper.connect";
  private static final String READ_ONLY = ConsoleConfig.PREFIX + "read.only";
  private static final String HISTORY_DIR = ConsoleMetricHistoryConfig.PREFIX + "dir";
  private static final String DEFAULT_NAME = "default";
  private static final int KAFKA_PORT = 9092;

  /** The keys of the one listener, which no cluster can change. */
  private static final Pattern LISTENER_KEYS =
      Pattern.compile(
          "castellan\\.console\\.(listener|ui\\.enabled|allowed\\.hosts|public\\..*|ssl\\..*)");

  /** The keys whose values on the command line are the defaults of every cluster. */
  private static final Pattern SHARED_KEYS =
      Pattern.compile("castellan\\.console\\.(read\\.only|history\\..*|alert\\..*)");

  /** The keys with which a profile tells the commands of a console. */
  private static final Set<String> PROFILE_KEYS =
      Set.of("castellan.console.url", "castellan.console.user.info");

  private ConsoleClusters() {}

  /**
   * Creates the config of a standalone console with further clusters.
   *
   * @param entries the keys of the command line. With the next two arguments they describe the
   *     cluster at the root of the listener, if there is one
   * @param files the file of each further cluster, by name
   * @throws ConfigException naming the file and the key that is invalid
   */
  public static ConsoleConfig read(
      Map<String, String> entries,
      List<HostPort> brokers,
      @Nullable WebConsoleZkConnectionConfig zooKeeper,
      Map<String, Path> files) {
    ConsoleConfig.settings(entries);
    Map<String, String> rootEntries = new TreeMap<>(entries);
    if (hasCluster(entries, brokers, zooKeeper)) {
      rootEntries.merge(
          ConsoleConfig.CLUSTER_NAME,
          DEFAULT_NAME,
          (given, fallback) -> given.isBlank() ? fallback : given);
    } else {
      for (String key : entries.keySet()) {
        if (!isInherited(key)) {
          throw new ConfigException(key + " applies to one cluster. Set it in that cluster's file");
        }
      }
      ConsoleAlertConfig.removeReceivers(rootEntries);
    }
    ConsoleConfig root = ConsoleConfig.standalone(rootEntries, brokers, zooKeeper);
    List<ConsoleConfig> clusters = new ArrayList<>();
    files.forEach((name, file) -> {
      if (name.equals(root.clusterName())) {
        throw new ConfigException("--cluster: two clusters are named " + name);
      }
      Map<String, String> values = ConfigFile.ofKafka(file).values();
      try {
        clusters.add(
            cluster(name, file, ConfigProviderResolver.resolve(values, System.getenv()), entries));
      } catch (ConfigException e) {
        throw new ConfigException("cluster " + name + " (" + file + "): " + e.getMessage());
      }
    });
    return root.withClusters(clusters);
  }

  private static ConsoleConfig cluster(
      String name, Path file, Map<String, String> values, Map<String, String> defaults) {
    String servers = values.getOrDefault(BROKERS, "");
    List<HostPort> brokers =
        servers.isBlank()
            ? List.of()
            : Stream.of(servers.split(",", -1))
                .map(server -> HostPort.parse(BROKERS, server.strip(), KAFKA_PORT))
                .toList();
    String connect = values.getOrDefault(ZOOKEEPER, "");
    WebConsoleZkConnectionConfig zooKeeper =
        connect.isBlank() ? null : WebConsoleZkConnectionConfig.parse(connect);

    Map<String, String> entries = new TreeMap<>(defaults);
    entries.keySet().removeIf(key -> !isInherited(key));
    entries.computeIfPresent(
        HISTORY_DIR, (key, dir) -> dir.isBlank() ? dir : Path.of(dir.strip(), name).toString());
    entries.put(ConsoleConfig.COMMAND_CONFIG, file.toString());
    if (brokers.isEmpty()) {
      ConsoleAlertConfig.removeReceivers(entries);
    }
    values.forEach((key, value) -> {
      if (LISTENER_KEYS.matcher(key).matches() || key.equals(ConsoleConfig.CLUSTER_NAME)) {
        throw new ConfigException(key + " can be set only on the command line");
      } else if (key.startsWith("castellan.") && !PROFILE_KEYS.contains(key)) {
        entries.put(key, value);
      }
    });
    entries.put(ConsoleConfig.CLUSTER_NAME, name);
    if (ConsoleConfig.settings(defaults).getBoolean(READ_ONLY)) {
      entries.put(READ_ONLY, "true");
    }
    if (!hasCluster(entries, brokers, zooKeeper)) {
      throw new ConfigException(
          "set " + BROKERS + ", " + ZOOKEEPER + " or " + ConsoleConfig.AMQP_URL);
    }
    return ConsoleConfig.standalone(entries, brokers, zooKeeper);
  }

  private static boolean isInherited(String key) {
    return LISTENER_KEYS.matcher(key).matches() || SHARED_KEYS.matcher(key).matches();
  }

  private static boolean hasCluster(
      Map<String, String> entries,
      List<HostPort> brokers,
      @Nullable WebConsoleZkConnectionConfig zooKeeper) {
    return !brokers.isEmpty()
        || zooKeeper != null
        || !entries.getOrDefault(ConsoleConfig.AMQP_URL, "").isBlank();
  }
}
