/**
 * {@code castellan migrate}: converts a stopped cluster whose metadata is in ZooKeeper, embedded or
 * not, to KRaft, and back.
 *
 * <p>The znodes are converted once, into a {@link ClusterExport}, which every node stores as its
 * only metadata snapshot. To Raft, the cluster then looks like one whose log has been deleted up to
 * that snapshot, so neither Castellan nor Apache Kafka needs to know about the conversion.
 * Converting on each machine separately was rejected: stopped ensemble members can differ, and two
 * snapshots that differ at the same offset would never be noticed.
 *
 * <p>A node is changed in {@link MigrationStep}s, each of which can be repeated. The first marks
 * its {@code meta.properties} with a version that no server accepts, and the last replaces that
 * mark, so no server starts on a half-converted node. Everything is checked before the first step.
 */
@NullMarked
package io.castellan.server.tool.migrate;

import org.jspecify.annotations.NullMarked;
