package io.castellan.server.zk.tree;

import java.util.Map;

/**
 * The immutable state of a server at one zxid, from which a snapshot is written.
 *
 * @param zxid the last transaction that the state includes
 * @param sessions the session timeouts in milliseconds, by session id
 * @param tree the data tree
 */
public record ZkSnapshotContents(long zxid, Map<Long, Integer> sessions, ImmutableDataTree tree) {}
