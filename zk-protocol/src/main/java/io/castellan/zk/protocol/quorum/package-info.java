/**
 * ZooKeeper's server-to-server protocols: quorum packets between a learner and the leader, and
 * leader election messages.
 *
 * <p>Quorum packets have no length prefix, so the end of a packet is found by scanning its fields.
 * The format of a LearnerInfo payload or an election notification is inferred from its length,
 * because older releases send shorter messages without a version field.
 */
@NullMarked
package io.castellan.zk.protocol.quorum;

import org.jspecify.annotations.NullMarked;
