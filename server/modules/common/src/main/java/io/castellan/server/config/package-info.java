/**
 * Reads {@code server.properties} and {@code zoo.cfg} the way Apache Kafka and Apache ZooKeeper do,
 * and exposes each group of related keys as a Java record.
 *
 * <p>The keys are defined in text resources next to these classes, such as {@code broker.keys},
 * {@code topic.keys} and {@code zoo.keys}. Each line has a key's type, default, valid values,
 * effect in Castellan and documentation. {@code DescribeConfigs}, the startup warnings and
 * validation all read these tables. Text tables are easier to read than key definitions in Java
 * code, and they load about as fast.
 *
 * <p>Invalid values are rejected with Apache Kafka's wording, because those messages reach clients.
 * As in Apache ZooKeeper, an unknown zoo.cfg key is treated as the system property {@code
 * zookeeper.<key>}, so most ZooKeeper properties can be set in the file. No {@code toString}
 * includes a password: {@link io.castellan.server.config.Settings} never prints values.
 */
@NullMarked
package io.castellan.server.config;

import org.jspecify.annotations.NullMarked;
