/**
 * The side-by-side benchmark. It alternates between Castellan and Apache ZooKeeper 3.9.6 with
 * Apache Kafka 3.4.1, started with their scripts' JVM options, in one run on one machine, and
 * reports ratios. Single-broker phases also measure Kafka 4.4.0 in KRaft mode and compare Castellan
 * with the better of the two releases.
 *
 * <p>Ratios from the same machine at the same time are meaningful where absolute figures are not.
 * Server CPU time per unit of work is the most stable measure, because it depends little on other
 * activity or on the load generator, which shares the CPUs. The load comes from Apache's own tools
 * and clients.
 *
 * <p>CPU time is deliberately measured over the whole load, including its first seconds, because a
 * slow warm-up is a real cost. Each load is preceded by a shorter, unmeasured one on both sides.
 */
@NullMarked
package io.castellan.compat.bench;

import org.jspecify.annotations.NullMarked;
