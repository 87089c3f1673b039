package io.castellan.server.fault;

import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A fault's code, and its standard wording for operators of Kafka and ZooKeeper. Every message ends
 * with {@code fault=CODE}, by which alerts and the manual find it in any wording.
 */
public enum Fault {
  // Partitions and the controller
  MORE_PARTITIONS_WAITING(
      "Further partitions are waiting for offline brokers and are not logged one by one. List them with kafka-topics.sh --describe --unavailable-partitions"),
  NO_LEADER(
      "Partitions have no leader, because their in-sync replicas are on brokers that are down or whose logs are offline. Start those brokers; one that lost its data needs its old broker.id or node.id. If another replica is online, kafka-leader-election.sh --election-type unclean elects it and may lose records"),
  REASSIGNMENT_WAITING(
      "Reassignment is waiting for brokers that are down or whose logs are offline. Start them, or cancel it with kafka-reassign-partitions.sh --cancel"),
  DELETION_WAITING(
      "Topic deletion is waiting for a broker that is down or whose logs are offline, and the name cannot be reused until then. Start it, or start an empty broker with that broker.id"),
  REPLICAS_SKIPPED(
      "Leader election skipped replicas that may have lost records in an unclean shutdown. A partition with no other eligible replica stays offline until one returns; if none will, run kafka-leader-election.sh --election-type unclean, which loses the records that only they had"),
  LOG_UNASSIGNED(
      "No controller has assigned this log to the broker, so it is not served and retention does not apply. If kafka-topics.sh --describe no longer shows this replica (for example, because ZooKeeper lost its data) and its records are not needed, stop the broker and delete the directory"),
  RETENTION_BLOCKED(
      "Retention by time is blocked by a record timestamp in the future. Fix the producer; message.timestamp.after.max.ms rejects such records. Once no record before nextSegmentOffset is needed, however recent, delete them with kafka-delete-records.sh, or set retention.bytes"),
  SEGMENT_DAMAGED(
      "A segment is damaged, and its readers get CORRUPT_MESSAGE. Check the disk, and move the file out of the log directory while the broker runs. If another replica is in sync, the records are then fetched from it; otherwise those in the file are given up"),
  SEGMENT_DELETED(
      "Segment was deleted while the server was running; this replica has lost its records. Use retention or kafka-delete-records.sh to free disk space"),

  // Disks and descriptors
  OUT_OF_DESCRIPTORS(
      "Out of file descriptors; operations that open a file fail and are retried. Raise the limit (ulimit -n, LimitNOFILE) or lower max.connections"),
  DISK_STALLED(
      "Log directory is stalled: a write or fsync has not returned. Produce requests for the blocked partitions fail with KAFKA_STORAGE_ERROR until it does. Check the disk, or raise castellan.log.dir.stall.timeout.ms"),
  ALL_DISKS_OFFLINE(
      "Castellan is halting because all directories in log.dirs are offline. Fix the disk errors logged above and restart"),

  // Addresses
  ADVERTISED_HOST_UNKNOWN(
      "Cannot resolve the host of advertised listener %s://%s:%s. Set advertised.listeners to an address that clients can reach"),
  ADVERTISED_LOOPBACK(
      "Client %s may be unable to reach the broker's advertised address. It connected to %s:%s and was told to use %s (advertised.listeners, listener %s), which is a loopback address. Set advertised.listeners to an address that remote clients can reach"),
  ADVERTISED_UNREACHABLE(
      "Client %s may be unable to reach the broker's advertised address. It connected to %s:%s and was told to use %s (advertised.listeners, listener %s), and has not connected to it. Check that the client can reach that address"),
  ZOOKEEPER_UNREACHABLE(
      "Cannot reconnect to ZooKeeper, so topics and leaders cannot change. Check that a majority of its servers runs. If they do, read their logs: a server that has lost its data refuses this broker until that is restored"),

  // A broker's identity and directories
  CLUSTER_EXISTS(
      "This controller's metadata log is empty, but nodes of an existing cluster are calling it, so it does not create a new cluster. Stop it, and mount or restore its disk. If the disk is lost, list the other controllers in controller.quorum.bootstrap.servers, and start it on empty directories. To create a new cluster, stop the calling nodes and restart it"),
  SECOND_CLUSTER(
      "This controller has created a new cluster since it started, and now a voter of another cluster is calling it. If it belongs to that one, clients may be writing to the wrong cluster. Stop it, and mount or restore its disk. If the disk is lost, list the other controllers in controller.quorum.bootstrap.servers, and start it on empty directories"),
  BROKER_ID_IN_USE(
      "Cannot register broker ID %s: %s is held by ZooKeeper session 0x%s. Stop the other broker with this ID, or set a different broker.id"),
  OTHER_CLUSTER(
      "cluster.id: %s (expected: %s, the id in ZooKeeper: this directory belongs to another cluster). Check zookeeper.connect and its chroot. If ZooKeeper has lost its data, restore its dataDir: deleting this file lets the broker start, but does not bring the topics back"),
  OTHER_BROKER(
      "broker.id: %1$s (expected: %2$s). This directory belongs to broker %1$s: set broker.id=%1$s, or use an empty log.dirs"),
  META_PROPERTIES_VERSION(
      "version: %s (expected: 0, 1 or castellan-1). Restore the file, or set log.dirs to a different directory"),
  META_PROPERTIES_DAMAGED(
      "the file is empty or damaged (%s). Check that broker.id is set to the id that this directory was used with and that zookeeper.connect names its cluster, then delete the file; it is written again at the next start"),
  METADATA_MISSING(
      "meta.properties has cluster.id %s, but ZooKeeper has no Kafka cluster. Check zookeeper.connect and its chroot. If ZooKeeper has lost its data, mount or restore its dataDir: deleting meta.properties lets the broker start, but does not bring the topics back"),

  // Backups and missing disks
  METADATA_OLDER(
      "The cluster's metadata is older than this broker's logs, as after a backup of ZooKeeper or the controllers was restored. It lacks the topic, the retention or the ISR of %s, such as %s. Put the current metadata back. To continue with this one, run %s"),
  METADATA_WENT_BACK(
      "ZooKeeper has lost this cluster's metadata or has an older copy, so this broker does not register again. Put ZooKeeper's current dataDir back. If that is gone, restart this broker to continue without the later topics and configs; it names any further step"),
  METADATA_LOG_AHEAD(
      "most controllers have lost data or were formatted again. Restore their metadata logs. To continue without the topics and configs that they lack, stop this node and run %s"),
  VOTER_REJOINING(
      "This controller is new or has lost data, so it does not vote until it has caught up with the other voters, or has heard from them all. Start them. If they are gone for good, stop this node and run %s"),
  LOGS_OLDER(
      "A log directory is older than this broker's last run, as after a backup was restored, and no other replica is in sync and running for %s, such as %s. Put the current directory back. Otherwise start the other replicas, which may have the later records, and if none is elected, run an unclean election. To continue without those records, run %s"),
  LOG_LOST(
      "its log was lost with a disk. Mount or restore the disk, or correct log.dirs, and restart this broker. Otherwise start the other replicas, and if none is elected, run an unclean election, which loses the records that they lack. If they are gone too, run %s"),
  ONLY_LOG_LOST(
      "its only log was lost with a disk. Mount or restore the disk, or correct log.dirs, and restart this broker. If the disk is gone for good, run %s. If this broker has no volume on purpose, set castellan.accept.loss=always"),
  DISK_AWAITED(
      "its only log would be in a directory whose disk seems not to be mounted. Mount it and restart this node. If the disk is gone for good, run %s"),

  // ZooKeeper's ensemble
  OWN_SERVER_ID("the %s's myid duplicates this server's ID %s; give each server a unique myid"),
  DUPLICATE_SERVER_ID(
      "Duplicate server ID %s is used by both %s and %s. Give each server a unique myid"),
  ONE_WAY_PEER(
      "Server %s accepts election connections but does not connect back. Check that server.%s in its config resolves to this host, and that no other server has myid %s"),
  ENSEMBLE_CONFIG_UNWRITABLE(
      "Saving the new ensemble config in dataDir because it could not be saved next to zoo.cfg; check that the config directory is writable"),

  // ZooKeeper's files
  TXN_LOG_MISSING(
      "The transaction log had reached zxid %s, but this server's data ends at %s, and its latest log is missing. Check dataLogDir and that its volume is mounted, and restart. If the log is lost for good, run %s"),
  WAITING_FOR_HISTORY(
      "This server has lost transactions, and waits for a leader that has them. Start the other servers, or put its dataLogDir back and restart it. If too few servers with their logs are left to elect a leader, run %s, but first on any waiting server whose data ends later. This server's ends at zxid %s"),
  TXN_LOG_GAP(
      "transactions %s to %s are missing between this log and %s. Restore dataDir and dataLogDir from one backup. A member of an ensemble recovers by itself once the others have a leader. To give up all of this server's data instead, stop it and %s"),
  TXN_LOG_DAMAGED(
      "The last valid transaction before the damage is %s; zkTxnLogToolkit.sh -c writes a copy of the log truncated there"),
  TXN_LOG_UNREADABLE(
      "No transaction in this log precedes the damage. To accept the loss, move it and later logs away"),
  SNAPSHOT_MISSING(
      "found a transaction log but no snapshot in %s. Check dataDir, and that its volume is mounted. If there is no snapshot to restore and the logs were never purged, set zookeeper.snapshot.trust.empty=true to recover from them alone. To start empty instead, or to resync while the other servers have a leader, run %s"),
  TRUNCATION_FAILED(
      "cannot truncate the transaction log to zxid %s because the log does not contain it; the previous zxid is %s. Move this server's version-2 directories away to resync it from the leader"),
  EPOCH_AHEAD(
      "currentEpoch %s is higher than the ensemble's epoch %s. If this data directory belongs to another ensemble, %s to resync from the leader. If the other servers have lost their data instead, keep it: it may be the only copy. Stop them, move their version-2 directories away, and start this server first"),
  TREE_REPLACED(
      "Saved a copy of this server's data tree, which is about to be replaced. That is routine after a crash, a long absence or a restore. If znodes are missing because the other servers were wiped or restored, stop all servers, move their version-2 directories away, and give each the copy as version-2/%s in its dataDir"),
  SNAPSHOT_FAILED("Failed to write a snapshot; check dataDir and its free space"),
  DATA_FILES_DELETED(
      "Files that ZooKeeper needs for a restart were deleted; writing a new snapshot from memory. Remove old files only with autopurge or zkCleanup.sh"),
  DATA_DIR_DELETED(
      "A ZooKeeper data directory was deleted; creating it again. In an ensemble, check that myid still exists");

  private static volatile Function<Fault, String> wording = Fault::template;

  private final String template;

  Fault(String template) {
    this.template = template;
  }

  /** Replaces the standard templates in this process. Only a main class calls this. */
  public static void useWording(Function<Fault, String> templates) {
    wording = templates;
  }

  /** Returns the standard wording, as a format string with a {@code %s} for each fact. */
  public String template() {
    return template;
  }

  /**
   * Returns the message. Facts may be a user's text, so log a message that has any as an argument,
   * not as the format.
   */
  public String text(@Nullable Object... facts) {
    return String.format(Locale.ROOT, wording.apply(this), facts) + " fault=" + name();
  }
}
