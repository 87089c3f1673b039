/**
 * Compatibility tests that run Apache Kafka's tools, clients and brokers against Castellan and
 * compare the output and the files on disk.
 *
 * <p>The reference is an Apache installation that gets the same requests in the same run. The
 * default is ZooKeeper 3.9.6 with Kafka 3.4.1, the last release with every API that the tools of
 * all five tested releases use. Admin operations are compared with Kafka 3.9.2, and newer features
 * with 4.4.0.
 */
@NullMarked
package io.castellan.compat.kafka;

import org.jspecify.annotations.NullMarked;
