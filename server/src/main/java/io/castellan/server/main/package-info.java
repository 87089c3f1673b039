/**
 * The main classes that the drop-in scripts start. They have the same simple names as Apache's, so
 * that {@code jps} shows what operators expect.
 *
 * <p>Apache Kafka's stop script finds a broker with {@code ps ax | grep ' kafka\.Kafka '}, and many
 * init scripts find ZooKeeper by {@code org.apache.zookeeper.server.quorum.QuorumPeerMain}. That
 * full name is therefore passed as the first argument, which appears in the process table and is
 * otherwise ignored. Classes with exactly those names were rejected, because they could clash with
 * Apache's jars on the class path and the packages belong to Apache.
 */
@NullMarked
package io.castellan.server.main;

import org.jspecify.annotations.NullMarked;
