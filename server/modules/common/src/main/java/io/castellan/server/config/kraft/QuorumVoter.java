package io.castellan.server.config.kraft;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A controller of the metadata quorum, written {@code id@host:port}.
 *
 * @param id the controller's {@code node.id}
 * @param address the address of its controller listener
 */
public record QuorumVoter(int id, HostPort address) {
  /**
   * Parses voters and sorts them by id.
   *
   * @param key the config key or option to name in an error
   * @throws ConfigException if an entry is malformed, or an id or address occurs twice
   */
  public static List<QuorumVoter> parseList(String key, List<String> texts) {
    Map<Integer, QuorumVoter> byId = new TreeMap<>();
    for (String text : texts) {
      QuorumVoter voter = parse(key, text.trim());
      for (QuorumVoter other : byId.values()) {
        if (other.id == voter.id || other.address.equals(voter.address)) {
          throw new ConfigException(
              key
                  + ": "
                  + other
                  + " and "
                  + voter
                  + " conflict. Give each controller its own id and address");
        }
      }
      byId.put(voter.id, voter);
    }
    return List.copyOf(byId.values());
  }

  /**
   * Parses {@code id@host:port:directoryId,…}, and returns each voter with its directory id, in the
   * order of the node ids. A directory id that is left out is zero.
   *
   * @throws ConfigException as {@link #parseList} does
   */
  public static Map<QuorumVoter, Uuid> parseWithDirectories(String key, String text) {
    List<String> addresses = new ArrayList<>();
    Map<Integer, Uuid> directories = new TreeMap<>();
    for (String entry : text.split(",", -1)) {
      String address = entry.trim().replaceFirst("(:\\d+):[\\w-]{22}$", "$1");
      String id = entry.trim().substring(address.length());
      addresses.add(address);
      directories.put(
          parse(key, address).id, id.isEmpty() ? Uuid.ZERO : Uuid.parse(id.substring(1)));
    }
    Map<QuorumVoter, Uuid> voters = new LinkedHashMap<>();
    parseList(key, addresses)
        .forEach(voter -> voters.put(voter, directories.getOrDefault(voter.id, Uuid.ZERO)));
    return voters;
  }

  private static QuorumVoter parse(String key, String text) {
    if (!text.matches("\\d{1,10}@[^@/\\s]*:\\d+")
        || Long.parseLong(text.substring(0, text.indexOf('@'))) > Integer.MAX_VALUE) {
      throw new ConfigException(
          key + ": " + text + " is not in the format id@host:port, such as 1@localhost:9093");
    }
    int at = text.indexOf('@');
    // As in Apache Kafka, an empty host name means the loopback address.
    String address = text.substring(at + 1).replaceFirst("^:(?=\\d+$)", "localhost:");
    return new QuorumVoter(
        Integer.parseInt(text.substring(0, at)), HostPort.parse(key, address, 0));
  }

  /** Returns the ids of the voters. */
  public static List<Integer> ids(List<QuorumVoter> voters) {
    return voters.stream().map(QuorumVoter::id).toList();
  }

  /** Returns {@code id@host:port}. */
  @Override
  public String toString() {
    return id + "@" + address;
  }
}
