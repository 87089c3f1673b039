/**
 * ZooKeeper's on-disk state: transaction logs, snapshots and epoch files. The formats are Apache
 * ZooKeeper's, so a data directory can move between the two servers in either direction.
 *
 * <p>{@link io.castellan.server.zk.store.ZkDataDirectories} is the entry point. The readers and
 * writers do not depend on the data tree: {@link io.castellan.server.zk.store.RecoveryVisitor}
 * receives what is read, and {@link io.castellan.server.zk.store.ZkDatabaseSnapshot} supplies what
 * is written.
 *
 * <p><b>Finding the end of a log.</b> The format does not record what was fsynced. Zeros, a short
 * entry, an impossible length or a missing end byte are treated as the torn tail of an
 * unacknowledged write, <em>unless</em> a valid entry with a higher zxid follows or the next file
 * does not continue from this one. In those cases durable data is missing and the server refuses to
 * start. As in Apache ZooKeeper, a complete entry with a bad checksum is an error even at the very
 * end, because dropping it might drop an acknowledged write.
 *
 * <p>Surprising decisions: a torn tail is truncated at startup, because older Apache ZooKeeper
 * releases may fail on it. A log file without any valid entry is deleted, because the next entry to
 * be written needs its name. A snapshot is named after the zxid of its image, and everything after
 * that zxid is always replayed from the log.
 *
 * <p><b>Holes after a power loss.</b> The pages of one fsync reach the disk in any order, so zeros
 * may precede valid but unacknowledged entries. When an fsync spans several pages, {@link
 * io.castellan.server.zk.store.TxnLog} appends a three-byte marker to the entries, which every
 * Apache ZooKeeper release ignores. {@link io.castellan.server.zk.store.TxnLogTornWriteDetector}
 * uses it to distinguish such a hole from the loss of acknowledged data, and the log is truncated
 * there. Without markers, as in a log written by Apache ZooKeeper, the server refuses to start and
 * reports the file, the position and the last valid transaction; the operator can then truncate the
 * log with {@code zkTxnLogToolkit.sh}.
 *
 * <p>Rejected alternatives: fsyncing a commit marker after each batch doubles the number of fsyncs.
 * Continuing despite missing pages, as Apache ZooKeeper does, silently drops acknowledged writes
 * that a disk has lost. Writing snapshots directly under their final name, as Apache ZooKeeper
 * does, can leave partial ones; here a file with a snapshot name is always complete.
 */
@NullMarked
package io.castellan.server.zk.store;

import org.jspecify.annotations.NullMarked;
