package io.castellan.server.amqpnode;

import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The nodes that a cluster has admitted and not forgotten.
 *
 * @param nextId above every id that was ever given out
 * @param ids by node name
 */
record Roster(int nextId, Map<String, Integer> ids) {
  static final int FIRST_ID = 1;

  /** A server's id must fit the top byte of a ZooKeeper session id, where 255 is reserved. */
  private static final int SERVER_IDS = 254;

  static Roster parse(String text) {
    Map<String, Integer> ids = new HashMap<>();
    text.lines()
        .skip(1)
        .map(line -> line.split(" ", -1))
        .forEach(words -> ids.put(words[0], Integer.valueOf(words[1])));
    return new Roster(Integer.parseInt(text.lines().findFirst().orElseThrow()), ids);
  }

  /** Returns the id under which a node votes. */
  static long serverId(int id) {
    return 1L + (id - 1) % SERVER_IDS;
  }

  /** Returns the roster in which the node has a new id. */
  Roster with(String node) throws CommandRefusedException {
    for (int id = nextId; id < nextId + SERVER_IDS; id++) {
      long serverId = serverId(id);
      if (ids.values().stream().noneMatch(taken -> serverId(taken) == serverId)) {
        Map<String, Integer> more = new HashMap<>(ids);
        more.put(node, id);
        return new Roster(id + 1, more);
      }
    }
    throw new CommandRefusedException(
        "failed", "A cluster can have at most " + SERVER_IDS + " nodes");
  }

  Roster without(String node) {
    Map<String, Integer> fewer = new HashMap<>(ids);
    fewer.remove(node);
    return new Roster(nextId, fewer);
  }

  String text() {
    SortedMap<String, Integer> sorted = new TreeMap<>(ids);
    return sorted.entrySet().stream()
        .map(entry -> entry.getKey() + " " + entry.getValue() + "\n")
        .collect(Collectors.joining("", nextId + "\n", ""));
  }
}
