package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ServerLine;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Translates the variables that list an ensemble's servers and give this server's id. */
final class EnsembleEnvVarTranslator {
  private static final Pattern SERVER_LINE = Pattern.compile("(server|group|weight)\\.\\d+=.+");

  /** Matches a server entry that ends in its id, in Bitnami's format {@code host:port:port::id}. */
  private static final Pattern WITH_ID = Pattern.compile("(.+)::(\\d{1,18})");

  private static final Pattern HOST_ONLY = Pattern.compile("[^:]+|\\[.+]");

  private EnsembleEnvVarTranslator() {}

  /** Adds the {@code server.N}, {@code group.N} and {@code weight.N} keys. */
  static void addServers(EnvironmentVariables variables, OriginTrackedProperties config) {
    for (String name : List.of("ZOO_SERVERS", "ZOOKEEPER_SERVERS")) {
      String text = EnvironmentVariables.unquoted(variables.get(name, ""));
      if (text.contains("=")) {
        addServerLines(name, text, config);
      } else {
        addHostList(name, text, config);
      }
    }
    addNumbered(variables, "ZOOKEEPER_GROUPS", "group.", config);
    addNumbered(variables, "ZOOKEEPER_WEIGHTS", "weight.", config);
  }

  private static void addServerLines(String variable, String text, OriginTrackedProperties config) {
    Set<String> keys = new HashSet<>();
    for (String line : EnvironmentVariables.split(text, "[,\\s]+|;(?=server\\.\\d+=)")) {
      if (!SERVER_LINE.matcher(line).matches()) {
        throw new ConfigException(
            variable
                + ": "
                + line
                + " is not in the format server.N=host:port:port. Use that format for every server,"
                + " or list only hosts");
      }
      int equals = line.indexOf('=');
      addOnce(variable, line.substring(0, equals), line.substring(equals + 1), keys, config);
    }
  }

  /**
   * Adds a {@code server.N} key for each {@code host[:port:port[:role]][::id]} entry of a list. An
   * entry without an id is numbered by its position, starting at 1.
   */
  private static void addHostList(String variable, String text, OriginTrackedProperties config) {
    Set<String> keys = new HashSet<>();
    // cp-zookeeper separates servers with semicolons. A semicolon followed by a number introduces a
    // client port instead, so do not split there.
    for (String server : EnvironmentVariables.split(text, "[,\\s]+|;(?!\\d+([,;\\s]|$))")) {
      Matcher withId = WITH_ID.matcher(server);
      boolean hasId = withId.matches();
      String address = hasId ? withId.group(1) : server;
      addOnce(
          variable,
          "server." + (hasId ? withId.group(2) : Integer.toString(keys.size() + 1)),
          HOST_ONLY.matcher(address).matches() ? address + ":2888:3888" : address,
          keys,
          config);
    }
  }

  private static void addOnce(
      String variable, String key, String value, Set<String> keys, OriginTrackedProperties config) {
    if (!keys.add(key)) {
      throw new ConfigException(variable + " lists " + key + " twice. Give each server its own id");
    }
    config.set(key, value, variable);
  }

  private static void addNumbered(
      EnvironmentVariables variables,
      String name,
      String keyPrefix,
      OriginTrackedProperties config) {
    List<String> values = EnvironmentVariables.split(variables.get(name, ""), ";");
    for (int i = 0; i < values.size(); i++) {
      config.set(keyPrefix + (i + 1), values.get(i), name);
    }
  }

  /** Returns the parsed {@code server.N} keys. */
  static List<ServerLine> servers(OriginTrackedProperties config) {
    List<ServerLine> servers = new ArrayList<>();
    config
        .values()
        .forEach((key, value) -> {
          try {
            if (key.startsWith("server.")) {
              servers.add(ServerLine.parse(key, value));
            }
          } catch (ConfigException e) {
            throw new ConfigException(config.source(key) + ": " + e.getMessage());
          }
        });
    return servers;
  }

  /**
   * Returns this ZooKeeper server's id, and registers the myid file for creation if it is missing.
   * If no variable sets the id, it comes from the myid file, then from the {@code server.N} entry
   * with this host's name, and finally defaults to 1.
   */
  static long myId(
      EnvironmentVariables variables,
      List<ServerLine> servers,
      Path dataDir,
      String hostName,
      EnvironmentDrivenServerSetup setup) {
    String name = variables.firstSet("ZOO_MY_ID", "ZOO_SERVER_ID", "ZOOKEEPER_SERVER_ID");
    String given = variables.get(name);
    if (given == null && servers.isEmpty()) {
      return 1;
    }
    Path file = dataDir.resolve("myid");
    Long stored = storedId(name, file);
    Long id = given == null ? stored : Long.valueOf(parseId(name, given, servers));
    if (id == null) {
      id = idOfHost(hostName, servers);
    }
    if (id == null) {
      id = servers.size() == 1 ? servers.get(0).id() : 1;
      if (servers.size() > 1) {
        variables.warn(name + " is not set, so this is server 1. Set it on every server");
      }
    }
    String subject = name + (given == null ? " is not set" : " is " + given);
    if (stored != null && !stored.equals(id)) {
      throw new ConfigException(
          "%s, which means server %d, but %s says that this data belongs to server %d. Correct %s, or use an empty data directory"
              .formatted(subject, id, file, stored, name));
    }
    List<Long> ids = servers.stream().map(ServerLine::id).sorted().toList();
    if (servers.size() > 1 && !ids.contains(id)) {
      throw new ConfigException(
          "%s, which means server %d, but the listed servers are %s. Use one of these ids"
              .formatted(subject, id, ids));
    }
    if (stored == null) {
      setup.addFile(file, id + "\n");
    }
    return id;
  }

  /**
   * Parses a ZooKeeper server id, given as a number or as the name of a StatefulSet pod. A pod name
   * resolves to the id of the {@code server.N} line with that host name. If no line matches, the id
   * is the pod's ordinal plus 1, or just the ordinal if the ensemble has a {@code server.0}.
   */
  private static long parseId(String variable, String value, List<ServerLine> servers) {
    if (PodName.isNumber(value) && !value.startsWith("-")) {
      return Long.parseLong(value);
    }
    PodName pod = PodName.parse(variable, value);
    Long listed = idOfHost(pod.name(), servers);
    if (listed != null) {
      return listed;
    }
    return pod.ordinal() + (servers.stream().anyMatch(server -> server.id() == 0) ? 0L : 1L);
  }

  private static @Nullable Long idOfHost(String name, List<ServerLine> servers) {
    List<ServerLine> matching =
        servers.stream()
            .filter(server -> PodName.isHost(name, server.addresses().get(0).host()))
            .toList();
    return matching.size() == 1 ? matching.get(0).id() : null;
  }

  private static @Nullable Long storedId(String variable, Path file) {
    String text = Files.exists(file) ? EnvironmentVariables.readFile(variable, file).trim() : "";
    if (text.isEmpty()) {
      return null;
    }
    if (!PodName.isNumber(text)) {
      throw new ConfigException(
          variable + ": " + file + " does not contain a server id. Correct the file or delete it");
    }
    return Long.valueOf(text);
  }
}
