/**
 * The ZooKeeper server's MBeans. They use Apache ZooKeeper's object names and attributes, which
 * dashboards and monitoring agents depend on.
 *
 * <p>Creating the platform MBean server costs startup time and memory, and most servers are never
 * queried over JMX, so this package never creates it. {@link
 * io.castellan.server.zk.metrics.jmx.ZkMBeanRegistrar} checks cheaply a few times per second
 * whether something else has created it (the {@code com.sun.management.jmxremote} agent, an
 * attaching client or a Java agent), and then registers the MBeans.
 *
 * <p>Attributes that are writable in Apache ZooKeeper are deliberately read-only, because they are
 * configuration and belong in zoo.cfg. Attributes of components that Castellan does not have, such
 * as {@code CommitProcMaxReadBatchSize}, are omitted, as are the log4j MBeans.
 *
 * <p>Rejected alternative: an MBeanServerBuilder ({@code javax.management.builder.initial}) would
 * be notified as soon as the platform server is created, but the JVM's attach thread cannot load
 * its class, so clients could no longer attach.
 */
@NullMarked
package io.castellan.server.zk.metrics.jmx;

import org.jspecify.annotations.NullMarked;
