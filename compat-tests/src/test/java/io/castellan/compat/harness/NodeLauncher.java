package io.castellan.compat.harness;

import java.util.List;

/**
 * Writes the config files of a {@link KafkaCluster}'s nodes in one metadata mode, and starts them.
 */
sealed interface NodeLauncher permits KraftNodeLauncher, ZkNodeLauncher {
  /** Returns when the node is ready. Several nodes may be starting at once. */
  TestServer start(KafkaServer server, KafkaNode node, List<String> jvmOptions);
}
