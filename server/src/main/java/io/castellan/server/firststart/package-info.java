/**
 * Formats the empty directories of a node with {@code process.roles} at start-up, which makes
 * {@code kafka-storage.sh} optional. Start at {@code FirstStart}.
 *
 * <p>An empty directory does not prove that the cluster is new, and the config does not say whether
 * it runs KRaft or the embedded ensemble. A new node therefore asks its controllers before it
 * writes anything. New voters agree on a cluster id over the ensemble's handshake, because Raft
 * needs that id before it can start.
 */
@NullMarked
package io.castellan.server.firststart;

import org.jspecify.annotations.NullMarked;
