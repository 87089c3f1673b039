package io.castellan.server.amqpnode;

import io.castellan.server.fault.Fault;

/** Words the faults of the broker and the ZooKeeper server inside {@code rabbitmq-server}. */
public final class RabbitWording {
  /** The remedy for a node whose files do not fit together. */
  public static final String RESTORE_OR_REJOIN =
      "Restore the node's whole data directory from one backup. Or move that directory away and start the node, which copies the data from the running nodes of its cluster, or starts empty if there are none";

  private RabbitWording() {}

  /** Returns a template that takes the same facts as {@link Fault#template}. */
  public static String template(Fault fault) {
    return switch (fault) {
      case MORE_PARTITIONS_WAITING ->
          "Further partitions are waiting for nodes that are down, and are not logged one by one. rabbitmqctl cluster_status shows the nodes";
      case NO_LEADER ->
          "Queues or definitions have no leader, because the nodes with their latest data are down or lack their disks. A majority of the replicas elects one by itself. If this lasts, start the nodes that rabbitmqctl cluster_status misses. If they are lost for good, run rabbitmqctl force_recovery, which lists what would be given up";
      case REASSIGNMENT_WAITING ->
          "A move of replicas is waiting for nodes that are down. Start them, or remove those that are lost for good with rabbitmqctl forget_cluster_node";
      case DELETION_WAITING ->
          "The removal of a deleted stream's files is waiting for a node that is down";
      case REPLICAS_SKIPPED ->
          "Leader election skipped replicas that may have lost records in an unclean shutdown. A partition with no other eligible replica stays offline until one returns; if none will, run rabbitmqctl force_recovery, which loses the records that only they had";
      case LOG_UNASSIGNED ->
          "The cluster has not assigned this log to the node, so it is neither served nor trimmed. If all nodes and queues are running and its messages are not needed, stop the node and delete the directory";
      case RETENTION_BLOCKED ->
          "A stream's max-age is blocked by a timestamp in the future. Check the nodes' clocks. A policy with max-length-bytes still deletes its oldest messages";
      case SEGMENT_DAMAGED ->
          "A file of a stream is damaged, and its consumers cannot get past it. Check the disk, and move the file out of the data directory while the node runs. If another node has an up-to-date copy, the messages are then fetched from it; otherwise those in the file are given up";
      case SEGMENT_DELETED ->
          "Segment was deleted while the server was running; this replica has lost its messages. To free disk space, purge queues or limit streams instead";
      case OUT_OF_DESCRIPTORS ->
          "Out of file descriptors; operations that open a file fail and are retried. Raise the limit (ulimit -n, LimitNOFILE) or lower connection_max";
      case DISK_STALLED ->
          "The data directory is stalled: a write or fsync has not returned. Its queues wait until it does. Check the disk";
      case ALL_DISKS_OFFLINE ->
          "Castellan is halting because the data directory is offline. Fix the disk errors logged above and restart";
      case ADVERTISED_HOST_UNKNOWN ->
          "Cannot resolve %2$s, the host of this node's name. Add it to /etc/hosts";
      case ADVERTISED_LOOPBACK ->
          "Node %s may be unable to reach this one. It connected to %s:%s and was told to use %s, which is a loopback address. Make this node's host name resolve to an address that the others can reach";
      case ADVERTISED_UNREACHABLE ->
          "Node %s may be unable to reach this one. It connected to %s:%s and was told to use %s, and has not connected to it. Check that it can reach that address";
      case ZOOKEEPER_UNREACHABLE ->
          "Cannot reach the cluster's metadata, so leaders cannot change. Check that a majority of the nodes runs";
      case CLUSTER_EXISTS, SECOND_CLUSTER ->
          "This node is empty, but nodes of an existing cluster are calling it. "
              + RESTORE_OR_REJOIN;
      case BROKER_ID_IN_USE ->
          "Cannot register broker ID %s: %s is held by ZooKeeper session 0x%s. Another node runs on a copy of this one's data directory. Stop one of them";
      case OTHER_CLUSTER ->
          "the messages and the metadata beside them are of different clusters. "
              + RESTORE_OR_REJOIN;
      case OTHER_BROKER -> "these messages are another node's. " + RESTORE_OR_REJOIN;
      case META_PROPERTIES_VERSION -> "version: %s (expected: 0). " + RESTORE_OR_REJOIN;
      case META_PROPERTIES_DAMAGED ->
          "the file is empty or damaged (%s). Delete %s; it is written again at the next start";
      case METADATA_MISSING ->
          "The node has messages, but their cluster's metadata is missing. " + RESTORE_OR_REJOIN;
      case METADATA_OLDER ->
          "The cluster's metadata is older than this node's messages, as after other nodes were restored from a backup. Put their current data directories back. Otherwise later messages and definitions may be lost. To continue with this metadata, run %3$s";
      case METADATA_WENT_BACK ->
          "The cluster's metadata is lost or older than this node's, so the node serves no queues. Put the other nodes' current data directories back. If they are gone, restart this node; it names any further step";
      case LOGS_OLDER ->
          "The data directory is older than this node's last run, as after a backup was restored, and no other replica is in sync and running for %s, such as %s. Put the current directory back. Otherwise start the other nodes, which may have the later messages, and if none takes over, run rabbitmqctl force_recovery on one of them. To continue without those messages, run %s";
      case LOG_LOST ->
          "its log was lost with a disk. Mount or restore the disk, or correct RABBITMQ_MNESIA_DIR, and restart this node. Otherwise start the other nodes, and if none takes over, run rabbitmqctl force_recovery, which loses the messages that they lack. If they are gone too, run %s";
      case ONLY_LOG_LOST ->
          "its only log was lost with a disk. Mount or restore the disk, or correct RABBITMQ_MNESIA_DIR, and restart this node. If the disk is gone for good, run %s";
      case OWN_SERVER_ID -> "a node runs on a copy of this one's data directory. Stop the copy";
      case DUPLICATE_SERVER_ID ->
          "Node %s runs on both %s and %s, from copies of one data directory. Stop the copy";
      case ONE_WAY_PEER ->
          "Node %s accepts connections but does not connect back. Check that it has the same cookie, has its data, and can reach this node's cluster port";
      case ENSEMBLE_CONFIG_UNWRITABLE ->
          "Cannot save the list of the cluster's nodes; check that the data directory is writable";
      case TXN_LOG_MISSING ->
          "The metadata log had reached %s, but now ends at %s. " + RESTORE_OR_REJOIN;
      case WAITING_FOR_HISTORY ->
          "This node has lost metadata, and waits for the others. Start them, or run %s";
      case TXN_LOG_GAP ->
          "transactions %s to %s are missing between this log and %s. " + RESTORE_OR_REJOIN;
      case TXN_LOG_DAMAGED ->
          "The last valid transaction before the damage is %s. " + RESTORE_OR_REJOIN;
      case TXN_LOG_UNREADABLE ->
          "No transaction in this log precedes the damage. " + RESTORE_OR_REJOIN;
      case SNAPSHOT_MISSING ->
          "found a transaction log but no snapshot in %s. " + RESTORE_OR_REJOIN;
      case TRUNCATION_FAILED ->
          "cannot truncate the transaction log to zxid %s because the log does not contain it; the previous zxid is %s. "
              + RESTORE_OR_REJOIN;
      case EPOCH_AHEAD ->
          "currentEpoch %s is higher than the ensemble's epoch %s. If the other nodes were restored from a backup, stop them and put their current data directories back. To follow them instead, which may lose later messages and definitions, %s";
      case TREE_REPLACED ->
          "Saved a copy of this server's data tree, which is about to be replaced. That is routine after a crash, a long absence or a restore. If other nodes were restored from a backup by mistake, stop them and put their current data directories back";
      case SNAPSHOT_FAILED ->
          "Failed to write a snapshot; check the data directory and its free space";
      case DATA_FILES_DELETED ->
          "Metadata files were deleted; writing them again from memory. The node removes old ones by itself";
      case DATA_DIR_DELETED -> "The metadata directory was deleted; creating it again";
      default -> fault.template();
    };
  }
}
