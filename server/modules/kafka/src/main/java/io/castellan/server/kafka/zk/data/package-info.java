/**
 * The znode layout of a ZooKeeper-mode Kafka cluster. Each kind of znode has one class, which
 * defines its path and parses every version that Apache Kafka's brokers and tools have written.
 *
 * <p>Paths are relative to the chroot. Parsers rely on the keys that are present rather than on the
 * version number, and ignore unknown keys. Writers produce the same JSON, in the same key order, as
 * an Apache Kafka broker with the same {@code inter.broker.protocol.version}, so dumps of the tree
 * compare equal. Znodes must not be rewritten needlessly, because their data versions serve as
 * partition epochs and fencing tokens.
 *
 * <p>JSON data binding is not used: the documents are small and few, and quirks of old tools, such
 * as numbers written as strings, are easier to accept by hand.
 */
@NullMarked
package io.castellan.server.kafka.zk.data;

import org.jspecify.annotations.NullMarked;
