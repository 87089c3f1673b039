package io.castellan.server.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * One version of a ZooKeeper ensemble's configuration (ZOOKEEPER-107): its servers, their addresses
 * and their votes, as stored in files and {@code /zookeeper/config} and sent between servers.
 *
 * @param version the config version; 0 until a leader has committed it
 * @param servers all server lines, sorted by id
 * @param groups the group of each server; empty for majority quorums
 * @param weights each server's voting weight within its group
 */
public record Membership(
    long version, List<ServerLine> servers, Map<Long, Long> groups, Map<Long, Long> weights) {
  private static final int HEXADECIMAL = 16;
  private static final String SERVER = "server.";
  private static final String GROUP = "group.";
  private static final String WEIGHT = "weight.";
  private static final String VERSION = "version";

  /**
   * Extracts the ensemble membership from a config file's entries. The result has version 0,
   * because the version is stored in the file's name and not in its entries.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static Membership of(Map<String, String> entries) {
    return of(entries, false);
  }

  private static Membership of(Map<String, String> entries, boolean mayShareOnePort) {
    Map<Long, ServerLine> byId = new TreeMap<>();
    new TreeMap<>(entries)
        .forEach((key, value) -> {
          if (key.startsWith(SERVER)) {
            ServerLine server = ServerLine.parse(key, value.trim(), mayShareOnePort);
            if (byId.put(server.id(), server) != null) {
              throw new ConfigException(
                  SERVER + server.id() + " is defined more than once. Remove the duplicate line");
            }
          }
        });
    return new Membership(
        0, List.copyOf(byId.values()), groups(entries, byId), weights(entries, byId));
  }

  /**
   * Parses the format that {@link #text} writes and that clients use for reconfig.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static Membership parse(String text) {
    return parse(text, false);
  }

  /**
   * Parses an ensemble config received from another ZooKeeper server. A server line may use the
   * same port for quorum and election traffic, as it does on KRaft-style controllers.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static Membership parseFromPeer(String text) {
    return parse(text, true);
  }

  private static Membership parse(String text, boolean mayShareOnePort) {
    Map<String, String> entries = StrictPropertiesParser.parse(text);
    requireMembershipKeys(entries.keySet());
    return of(entries, mayShareOnePort).at(version(entries.getOrDefault(VERSION, "0").trim()));
  }

  /** Rejects keys that are not allowed in a dynamic config file or message. */
  static void requireMembershipKeys(Set<String> keys) {
    for (String key : keys) {
      if (!isMembershipKey(key) && !key.equals(VERSION)) {
        throw new ConfigException("Unrecognised parameter: " + key);
      }
    }
  }

  /** Returns whether a zoo.cfg key belongs in a dynamic config file. */
  static boolean isMembershipKey(String key) {
    return key.startsWith(SERVER) || isGroupOrWeightKey(key);
  }

  private static boolean isGroupOrWeightKey(String key) {
    return key.startsWith(GROUP) || key.startsWith(WEIGHT);
  }

  private static long version(String text) {
    try {
      return Long.parseLong(text, HEXADECIMAL);
    } catch (NumberFormatException e) {
      throw new ConfigException(VERSION + ": \"" + text + "\" is not a hexadecimal number");
    }
  }

  private static Map<Long, Long> groups(Map<String, String> entries, Map<Long, ServerLine> byId) {
    Map<Long, Long> groups = new HashMap<>();
    for (Map.Entry<String, String> entry : new TreeMap<>(entries).entrySet()) {
      String key = entry.getKey();
      if (!key.startsWith(GROUP)) {
        continue;
      }
      long group = number(key, key.substring(GROUP.length()));
      for (String part : entry.getValue().trim().split(":", -1)) {
        long server = number(key, part.trim());
        if (!byId.containsKey(server) || groups.put(server, group) != null) {
          throw new ConfigException(
              key + ": server " + server + " must have a server line and belong to only one group");
        }
      }
    }
    List<Long> missing = new ArrayList<>();
    for (ServerLine server : byId.values()) {
      if (!server.observer() && !groups.containsKey(server.id())) {
        missing.add(server.id());
      }
    }
    boolean grouped = entries.keySet().stream().anyMatch(Membership::isGroupOrWeightKey);
    if (grouped && !missing.isEmpty()) {
      // A {@code weight.N} line enables hierarchical quorums even if zoo.cfg has no {@code group.N}
      // line.
      throw new ConfigException(
          "Servers "
              + missing
              + " are not in any group. With group or weight lines, every voting server must be"
              + " listed in a group line");
    }
    return Map.copyOf(groups);
  }

  private static Map<Long, Long> weights(Map<String, String> entries, Map<Long, ServerLine> byId) {
    Map<Long, Long> weights = new HashMap<>();
    byId.keySet().forEach(id -> weights.put(id, 1L));
    entries.forEach((key, value) -> {
      if (key.startsWith(WEIGHT)) {
        long weight = number(key, value.trim());
        if (weight < 0 || weight > Integer.MAX_VALUE) {
          // The upper limit ensures that a sum of weights cannot overflow.
          throw new ConfigException(
              key
                  + ": "
                  + weight
                  + " is out of range. A weight must be from 0 to "
                  + Integer.MAX_VALUE);
        }
        weights.put(number(key, key.substring(WEIGHT.length())), weight);
      }
    });
    return Map.copyOf(weights);
  }

  private static long number(String key, String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new ConfigException(key + ": \"" + text + "\" is not a number");
    }
  }

  /** Returns a copy of this membership with the given config version. */
  public Membership at(long newVersion) {
    return new Membership(newVersion, servers, groups, weights);
  }

  /**
   * Returns the {@code server.N} entry of the server with this id, or null if it is not a member.
   */
  public @Nullable ServerLine find(long id) {
    for (ServerLine server : servers) {
      if (server.id() == id) {
        return server;
      }
    }
    return null;
  }

  /** Returns the ids of the voting servers. */
  public Set<Long> voters() {
    Set<Long> voters = new TreeSet<>();
    for (ServerLine server : servers) {
      if (!server.observer()) {
        voters.add(server.id());
      }
    }
    return voters;
  }

  /**
   * Returns whether a quorum is possible: there is at least one voter and, with hierarchical
   * quorums, at least one voter has a positive weight.
   */
  public boolean canDecide() {
    return voters().stream().anyMatch(id -> groups.isEmpty() || weights.getOrDefault(id, 1L) > 0);
  }

  /** Returns whether both configs are equal apart from their versions. */
  public boolean isLike(Membership other) {
    return at(0).equals(other.at(0));
  }

  /**
   * Returns the ensemble config as text, in the format that is sent to other servers and to
   * clients.
   */
  public String text() {
    return String.join("\n", lines()) + "\n" + VERSION + "=" + Long.toHexString(version);
  }

  /**
   * Returns the contents of a dynamic config file.
   *
   * @param withVersion whether to include the version, which is needed for a proposed config
   *     because its file name has none
   */
  public String fileText(boolean withVersion) {
    List<String> lines = lines();
    if (withVersion) {
      lines.add(VERSION + "=" + Long.toHexString(version));
    }
    lines.sort(null);
    return String.join("\n", lines);
  }

  private List<String> lines() {
    List<String> lines = new ArrayList<>();
    for (ServerLine server : servers) {
      lines.add(SERVER + server.id() + "=" + server.text());
    }
    new TreeMap<>(byGroup()).forEach((group, ids) -> lines.add(GROUP + group + "=" + ids));
    if (!groups.isEmpty()) {
      new TreeMap<>(weights).forEach((id, weight) -> lines.add(WEIGHT + id + "=" + weight));
    }
    return lines;
  }

  private Map<Long, String> byGroup() {
    Map<Long, String> byGroup = new HashMap<>();
    new TreeMap<>(groups)
        .forEach((id, group) -> byGroup.merge(group, Long.toString(id), (a, b) -> a + ":" + b));
    return byGroup;
  }
}
