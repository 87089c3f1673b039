/**
 * Dynamic broker configs (KIP-226): how the per-broker and cluster-wide values in ZooKeeper are
 * layered over {@code server.properties}, validated, described and, for passwords, encrypted.
 */
@NullMarked
package io.castellan.server.config.dynamic;

import org.jspecify.annotations.NullMarked;
