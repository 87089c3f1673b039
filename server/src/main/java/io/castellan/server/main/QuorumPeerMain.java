package io.castellan.server.main;

import io.castellan.server.Castellan;
import java.util.ArrayList;
import java.util.List;

/**
 * The main class of {@code zkServer.sh}, which runs only a ZooKeeper server. The arguments look
 * like Apache ZooKeeper's in the process table: {@code
 * org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg}.
 */
public final class QuorumPeerMain {
  private QuorumPeerMain() {}

  /**
   * Runs the server. The first argument is ignored; it only puts Apache ZooKeeper's main class name
   * into the {@code ps} output.
   */
  public static void main(String[] arguments) {
    List<String> args = new ArrayList<>(List.of("run"));
    if (arguments.length > 1) {
      args.add("--zoo-cfg");
      args.addAll(List.of(arguments).subList(1, arguments.length));
    }
    Castellan.main(args.toArray(new String[0]));
  }
}
