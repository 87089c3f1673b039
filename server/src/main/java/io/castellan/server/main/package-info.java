/**
 * The main classes that the start scripts run. They have the same simple names as Apache's, so that
 * {@code jps} shows what operators expect.
 *
 * <p>Apache Kafka's stop script finds a broker with {@code ps ax | grep ' kafka\.Kafka '}, and many
 * init scripts find ZooKeeper by {@code org.apache.zookeeper.server.quorum.QuorumPeerMain}. The
 * start scripts therefore pass Apache's fully qualified class name as the first argument. It
 * appears in the process table and is otherwise ignored.
 *
 * <p>Castellan does not define classes in Apache's packages. Those packages belong to Apache, and
 * the classes could clash with Apache's jars on the class path.
 */
@NullMarked
package io.castellan.server.main;

import org.jspecify.annotations.NullMarked;
