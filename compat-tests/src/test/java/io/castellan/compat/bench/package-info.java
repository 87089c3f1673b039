/**
 * The side-by-side benchmark. In one run on one machine, it alternates between Castellan and the
 * Apache servers (ZooKeeper 3.9.6 with Kafka 3.4.1, using the JVM options of their start scripts),
 * and reports ratios. Single-broker phases also measure Kafka 4.4.0 in KRaft mode and compare
 * Castellan with the better of the two Kafka releases.
 *
 * <p>Ratios from the same machine at the same time are meaningful where absolute figures are not.
 * Server CPU time per unit of work is the most stable measure, because it depends little on other
 * activity or on the load generator, which shares the CPUs. The load comes from Apache's own tools
 * and clients.
 *
 * <p>CPU time is deliberately measured over the whole load, including its first seconds, because a
 * slow warm-up is a real cost. For Castellan and the Apache servers alike, each load is preceded by
 * a shorter, unmeasured one.
 */
@NullMarked
package io.castellan.compat.bench;

import org.jspecify.annotations.NullMarked;
