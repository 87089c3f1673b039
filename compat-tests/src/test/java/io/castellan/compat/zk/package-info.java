/**
 * Compatibility tests that run Apache ZooKeeper's clients and servers against Castellan, covering
 * both client-visible behavior and the files on disk.
 *
 * <p>Expected results are not hard-coded. An Apache ZooKeeper server gets the same requests in the
 * same run, and the responses must match, so there are no golden files to go stale.
 */
@NullMarked
package io.castellan.compat.zk;

import org.jspecify.annotations.NullMarked;
