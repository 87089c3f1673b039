/**
 * Quorum verifiers, which decide whether a set of servers is a quorum.
 *
 * <p>This package has no I/O or threads. A verifier belongs to one config. During a reconfig a
 * decision needs a quorum of both configs, which {@link
 * io.castellan.server.zk.zab.quorum.JointQuorumVerifier} checks. Verifiers ignore unknown server
 * IDs instead of rejecting them, because observers and servers from an older config send messages
 * too.
 */
@NullMarked
package io.castellan.server.zk.zab.quorum;

import org.jspecify.annotations.NullMarked;
