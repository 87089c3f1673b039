/**
 * The ZooKeeper server's MBeans. They use Apache ZooKeeper's object names and attributes, which
 * dashboards and monitoring agents depend on.
 *
 * <p>This package never creates the platform MBean server, because that costs startup time and
 * memory and most servers are never queried over JMX. The {@code com.sun.management.jmxremote}
 * agent, an attaching client or a Java agent may create it. {@link
 * io.castellan.server.zk.metrics.jmx.ZkMBeanRegistrar} checks for it a few times per second, and
 * registers the MBeans once it exists. A custom MBeanServerBuilder ({@code
 * javax.management.builder.initial}) would avoid the polling. However, the JVM's attach thread
 * cannot load such a class, so clients could no longer attach.
 *
 * <p>Attributes that are writable in Apache ZooKeeper are deliberately read-only, because they are
 * configuration and belong in zoo.cfg. Attributes of components that Castellan does not have, such
 * as {@code CommitProcMaxReadBatchSize}, are omitted, as are the log4j MBeans.
 */
@NullMarked
package io.castellan.server.zk.metrics.jmx;

import org.jspecify.annotations.NullMarked;
