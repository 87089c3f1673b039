/**
 * Compatibility tests that run Apache Kafka's tools, clients and brokers against Castellan and
 * compare the output and the files on disk.
 *
 * <p>The expected results come from Apache servers that get the same requests in the same run. By
 * default these are ZooKeeper 3.9.6 and Kafka 3.4.1, the last broker release that the tools of all
 * five tested Kafka releases fully work with. Admin operations are compared with Kafka 3.9.2, and
 * newer features with 4.4.0.
 */
@NullMarked
package io.castellan.compat.kafka;

import org.jspecify.annotations.NullMarked;
