/**
 * The embedded ZooKeeper ensemble of a cluster that has {@code process.roles} and directories with
 * {@code version=castellan-1}. Each controller is a ZooKeeper server, and the brokers are ordinary
 * ZooKeeper-mode brokers that connect to them. Despite its settings, such a cluster does not run
 * KRaft, which is in {@code kafka.kraft}. Start at {@code EmbeddedEnsemble}.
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
package io.castellan.server.ensemble;

import org.jspecify.annotations.NullMarked;
