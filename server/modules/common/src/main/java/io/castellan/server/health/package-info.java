/**
 * What servers and clients share of health: the questions that a node answers, and the rule that
 * says whether a node may stop.
 *
 * <p>The rule is a pure function of what Metadata, DescribeConfigs and DescribeQuorum report, so a
 * client can apply it to any cluster. They say nothing of the links that a stop would bring into
 * use, so Castellan's nodes test those when they are asked for a {@link
 * io.castellan.server.health.PeerReport}. Testing them all the time was rejected: the result would
 * be old when it is needed, and every cluster would pay for it.
 */
@NullMarked
package io.castellan.server.health;

import org.jspecify.annotations.NullMarked;
