/**
 * A soak test: three Castellan nodes in Linux network namespaces serve TLS, compressed,
 * transactional and ZooKeeper traffic while faults are injected. It checks that no acknowledged
 * write is lost, duplicated or reordered, and that a node's resource usage does not grow.
 *
 * <p>{@link io.castellan.compat.soak.SoakLauncher} creates the network and starts {@link
 * io.castellan.compat.soak.SoakMain} inside it.
 */
@NullMarked
package io.castellan.compat.soak;

import org.jspecify.annotations.NullMarked;
