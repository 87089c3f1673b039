/**
 * Translates a KRaft-style server.properties into the config of an embedded ZooKeeper member and of
 * a broker, and checks it against the data directories. Nothing in this package writes a file.
 */
@NullMarked
package io.castellan.server.config.kraft;

import org.jspecify.annotations.NullMarked;
