/**
 * Runs Castellan, and the tools, clients and servers of widely used Apache releases, in separate
 * processes.
 *
 * <p>A release is a list of jars ({@link io.castellan.compat.harness.ApacheRelease}), and its class
 * path is isolated from Castellan's. Each server is a {@link
 * io.castellan.compat.harness.ServerProcess} on a free port of 127.0.0.1. It is probed for
 * readiness in its own protocol and stopped through its process handle. Castellan is started like
 * any other server, from config files and a command line ({@link
 * io.castellan.compat.harness.CastellanProcessLauncher}).
 *
 * <p>Tool runs are numerous and dominated by JVM startup. One JVM per release ({@link
 * io.castellan.compat.harness.ApacheToolWorkerMain}) therefore runs them sequentially, each with
 * its own class loader, standard streams, exit status, shutdown hooks and system properties. This
 * requires a security manager that only intercepts {@code System.exit}, and a simulated exit that
 * never returns to its caller.
 *
 * <p>Rejected alternatives: resolving POMs in every build (slower, not reproducible, and one parent
 * POM is missing from some mirrors); declaring the jars as test dependencies (many releases on one
 * class path); and containers (the build must need only a JDK and Maven).
 */
@NullMarked
package io.castellan.compat.harness;

import org.jspecify.annotations.NullMarked;
