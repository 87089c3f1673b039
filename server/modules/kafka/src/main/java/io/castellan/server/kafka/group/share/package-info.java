/**
 * Share group membership and assignment (KIP-932). Unlike in other group types, several members may
 * be assigned the same partition, and no revocation is needed before another member gets it. The
 * partition leader decides which member acquires which record; see {@code SharePartition}.
 *
 * <p>A partition is assigned only after the share coordinator has initialized its state, which the
 * group requests through {@link io.castellan.server.kafka.group.share.ShareGroupStateClient}.
 */
@NullMarked
package io.castellan.server.kafka.group.share;

import org.jspecify.annotations.NullMarked;
