/**
 * A benchmark that compares Castellan with the Apache servers. It runs them alternately on one
 * machine and reports the ratios of their results. The Apache servers are ZooKeeper 3.9.6 and Kafka
 * 3.4.1, with the JVM options of their start scripts. Single-broker benchmarks also run Kafka 4.4.0
 * in KRaft mode, and compare Castellan with the better of the two Kafka releases.
 *
 * <p>The load comes from Apache's own tools and clients, which share the CPUs with the servers.
 * Absolute figures therefore mean less than ratios. Server CPU time per unit of work is the most
 * stable measure, because other processes barely affect it.
 *
 * <p>Every server gets a short, unmeasured warm-up load first. CPU time is then measured over the
 * whole main load, including its first seconds, because a slow warm-up is a real cost.
 */
@NullMarked
package io.castellan.compat.bench;

import org.jspecify.annotations.NullMarked;
