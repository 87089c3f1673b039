package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;

/** Creates sequential znodes through each server, and expects each server to have them all. */
final class ZnodeWorkload implements Workload {
  private interface SessionTask {
    void run(ZooKeeper client) throws KeeperException, InterruptedException;
  }

  private final List<Integer> ports;

  ZnodeWorkload(Site site, List<Machine> servers) {
    ports = servers.stream().map(server -> site.network.route(null, server, "client")).toList();
  }

  @Override
  public void write(Ledger ledger, int round) throws Exception {
    onEachServer(client -> {
      String value = ledger.next();
      ledger.acknowledge(
          value,
          client.create(
              "/n",
              value.getBytes(UTF_8),
              ZooDefs.Ids.OPEN_ACL_UNSAFE,
              CreateMode.PERSISTENT_SEQUENTIAL));
    });
  }

  @Override
  public Map<String, String> read() throws Exception {
    Set<Map<String, String>> trees = new HashSet<>();
    onEachServer(client -> {
      Map<String, String> tree = new TreeMap<>();
      for (String name : client.getChildren("/", false)) {
        if (name.startsWith("n")) {
          tree.put(new String(client.getData("/" + name, false, null), UTF_8), "/" + name);
        }
      }
      trees.add(tree);
    });
    assertEquals(1, trees.size(), () -> "The servers differ: " + trees);
    return trees.iterator().next();
  }

  @Override
  public boolean isFsynced(String place) {
    return true;
  }

  @Override
  public void checkInSync() throws Exception {
    read();
  }

  private void onEachServer(SessionTask task) throws Exception {
    ZKClientConfig config = new ZKClientConfig();
    config.setProperty(ZKClientConfig.ZOOKEEPER_REQUEST_TIMEOUT, Integer.toString(TIMEOUT_MS));
    config.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, "false");
    KeeperException failure = null;
    for (int port : ports) {
      ZooKeeper client = new ZooKeeper(Layouts.HOST + port, TIMEOUT_MS, event -> {}, config);
      try {
        task.run(client);
      } catch (KeeperException e) {
        failure = e;
        client.getTestable().injectSessionExpiration(); // Otherwise close() waits for the server.
      } finally {
        client.close();
      }
    }
    if (failure != null) {
      throw failure;
    }
  }
}
