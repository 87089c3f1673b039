/**
 * JMX support shared by ZooKeeper and the broker: registration of MBeans with the platform MBean
 * server, and the export of a metric registry in the form of Apache Kafka's MBeans.
 *
 * <p>Creating the MBean server costs startup time and memory, and most servers are never queried.
 * It is therefore created here only for the jmx_exporter agent; otherwise {@link
 * io.castellan.server.metrics.jmx.MBeanRegistry#isJmxActive} reports whether something else has
 * created it.
 */
@NullMarked
package io.castellan.server.metrics.jmx;

import org.jspecify.annotations.NullMarked;
