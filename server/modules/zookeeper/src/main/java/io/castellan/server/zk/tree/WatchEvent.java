package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.EventType;

/**
 * A watch notification.
 *
 * @param type the event type
 * @param path the path of the affected znode
 * @param zxid the transaction that caused the event, or -1 for a missed event detected by
 *     setWatches
 */
public record WatchEvent(EventType type, String path, long zxid) {}
