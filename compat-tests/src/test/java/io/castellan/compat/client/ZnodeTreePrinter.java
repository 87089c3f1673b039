package io.castellan.compat.client;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/**
 * Prints one tab-separated line per znode outside {@code /zookeeper}, in path order: the path,
 * whether it is ephemeral, its ACL and its data. Argument: {@code CONNECT}.
 */
public final class ZnodeTreePrinter {
  private final ZooKeeper session;

  private ZnodeTreePrinter(ZooKeeper session) {
    this.session = session;
  }

  public static void main(String[] args) throws Exception {
    ZooKeeper session = ZooKeeperSessionOpener.open(args[0]);
    try {
      new ZnodeTreePrinter(session).print("");
    } finally {
      session.close();
    }
  }

  private void print(String path) throws KeeperException, InterruptedException {
    List<String> children = session.getChildren(path.isEmpty() ? "/" : path, false);
    for (String child : children.stream().sorted().toList()) {
      String found = path + "/" + child;
      if (!found.equals("/zookeeper")) {
        Stat stat = new Stat();
        byte[] data = session.getData(found, false, stat);
        String acl =
            session.getACL(found, new Stat()).stream()
                .map(a -> a.getId().getScheme() + ":" + a.getId().getId() + ":" + a.getPerms())
                .sorted()
                .collect(Collectors.joining(","));
        System.out.println(
            String.join(
                "\t",
                found,
                stat.getEphemeralOwner() == 0 ? "persistent" : "ephemeral",
                acl,
                data == null ? "" : new String(data, StandardCharsets.UTF_8).replace("\n", "\\n")));
        print(found);
      }
    }
  }
}
