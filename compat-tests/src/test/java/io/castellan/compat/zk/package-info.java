/**
 * Compatibility tests that run Apache ZooKeeper's clients and servers against Castellan, covering
 * both client-visible behavior and the files on disk.
 *
 * <p>Expected results are not hard-coded. They are the recorded responses of an Apache ZooKeeper
 * server to the same requests. Mixed ensembles and moves of a data directory run that server
 * itself.
 */
@NullMarked
package io.castellan.compat.zk;

import org.jspecify.annotations.NullMarked;
