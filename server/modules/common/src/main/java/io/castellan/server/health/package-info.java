/**
 * What servers and clients share of health: the questions that a node answers, and the rule that
 * says whether a node may stop.
 *
 * <p>The rule is a pure function of what Metadata, DescribeConfigs and DescribeQuorum report, so a
 * client can apply it to any cluster.
 */
@NullMarked
package io.castellan.server.health;

import org.jspecify.annotations.NullMarked;
