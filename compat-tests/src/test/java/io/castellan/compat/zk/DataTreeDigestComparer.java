package io.castellan.compat.zk;

import io.castellan.compat.harness.ReadinessProbe;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Compares the data tree digests of several ZooKeeper servers. */
final class DataTreeDigestComparer {
  /** Since ZooKeeper 3.6, a server records its digest after every so many transactions. */
  static final int INTERVAL = 128;

  private DataTreeDigestComparer() {}

  /**
   * Compares the servers' data tree digests at every zxid for which all servers have one, and fails
   * if they differ. Returns false if there is no such zxid yet.
   */
  static boolean agree(List<Integer> ports) throws IOException {
    List<Map<String, String>> all = new ArrayList<>();
    for (int port : ports) {
      all.add(of(port));
    }
    Set<String> common = new TreeSet<>(all.get(0).keySet());
    all.forEach(digests -> common.retainAll(digests.keySet()));
    for (String zxid : common) {
      List<String> found = all.stream().map(digests -> digests.get(zxid)).toList();
      if (found.stream().distinct().count() > 1) {
        throw new AssertionError(
            "Tree digests differ at zxid " + zxid + ": " + found + " (expected: all the same)");
      }
    }
    return !common.isEmpty();
  }

  private static Map<String, String> of(int port) throws IOException {
    Map<String, String> digests = new TreeMap<>();
    for (String line : ReadinessProbe.fourLetterWord(port, "hash").split("\n", -1)) {
      int colon = line.indexOf(": ");
      if (colon > 0) {
        digests.put(line.substring(0, colon), line.substring(colon + 2).strip());
      }
    }
    return digests;
  }
}
