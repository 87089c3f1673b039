/**
 * Checks a KRaft-style server.properties against the data directories, and translates it into the
 * config of a KRaft node, or of a broker and an embedded ZooKeeper member. Nothing in this package
 * writes a file.
 */
@NullMarked
package io.castellan.server.config.kraft;

import org.jspecify.annotations.NullMarked;
