/**
 * Reads {@code server.properties} and {@code zoo.cfg} the way Apache Kafka and Apache ZooKeeper do,
 * and exposes them as one record per concern.
 *
 * <p>The keys are defined in text resources next to these classes, such as {@code broker.keys},
 * {@code topic.keys} and {@code zoo.keys}. Each line has a key's type, default, valid values,
 * effect in Castellan and documentation. {@code DescribeConfigs}, the startup report and validation
 * all read these tables. Parsing them costs about as much as interpreting the equivalent static
 * initializer, and the text is easier to read.
 *
 * <p>Three choices are deliberate. Invalid values are rejected with Apache Kafka's wording, because
 * those messages reach clients. An unknown zoo.cfg key is treated as the system property {@code
 * zookeeper.<key>}, as in Apache ZooKeeper, which is how most ZooKeeper properties can be set in
 * the file. No {@code toString} includes a password: {@link io.castellan.server.config.Settings}
 * never prints values.
 */
@NullMarked
package io.castellan.server.config;

import org.jspecify.annotations.NullMarked;
