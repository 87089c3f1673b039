/**
 * The test harness, which runs Castellan beside Apache's tools, clients and servers. Those run in
 * separate processes. Castellan's nodes run in the test's JVM unless the process is the subject
 * ({@link io.castellan.compat.harness.NodePlacement}).
 *
 * <p>An Apache release is a list of jars ({@link io.castellan.compat.harness.ApacheRelease}) with a
 * class path separate from Castellan's. Each server is a {@link
 * io.castellan.compat.harness.TestServer} on a free port of 127.0.0.1. The harness sends it Kafka
 * or ZooKeeper requests until it is ready. Castellan is started like any other server, from config
 * files and a command line ({@link io.castellan.compat.harness.CastellanLauncher}).
 *
 * <p>Starting a JVM for every tool run would be slow, so one JVM per release ({@link
 * io.castellan.compat.harness.ApacheCliToolWorker}) runs the tools one after another. Each run has
 * its own class loader, standard streams, exit status, shutdown hooks and system properties. A
 * security manager intercepts {@code System.exit}, so that the call ends only the tool and not the
 * JVM.
 *
 * <p>The jar lists are fixed, because resolving POMs in every build is slow, is not reproducible,
 * and fails on some mirrors. The jars are not Maven test dependencies, because that would put many
 * releases on one class path. Containers are not used, because the build must need only a JDK and
 * Maven.
 */
@NullMarked
package io.castellan.compat.harness;

import org.jspecify.annotations.NullMarked;
