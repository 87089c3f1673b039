/**
 * Prepares the directories of a node with {@code process.roles} ({@code StorageTool}, {@code
 * FirstStart}), and runs the embedded ensemble for those with {@code version=castellan-1}. In it,
 * each controller is a ZooKeeper server, and the brokers are ordinary ZooKeeper-mode brokers that
 * connect to them.
 *
 * <p>A voter has only one address, so ZooKeeper's client, quorum and election protocols all share
 * the controller listener. A connection first passes that listener's TLS and SASL, with the code
 * and the credentials of any Kafka listener. It then sends a {@code ControllerHandshakeRequest}
 * that names its protocol and its cluster, and reaches ZooKeeper only if that is accepted.
 * ZooKeeper's own TLS and SASL are not used, because they offer neither PLAIN nor SCRAM.
 *
 * <p>Like {@code Node}, this package depends on both servers. Neither of them depends on it.
 */
@NullMarked
package io.castellan.server.kraft;

import org.jspecify.annotations.NullMarked;
