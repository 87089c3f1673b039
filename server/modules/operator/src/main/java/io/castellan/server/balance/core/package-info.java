/**
 * Decides which replicas move, and when. The results depend only on the arguments.
 *
 * <p>{@link io.castellan.server.balance.core.ReassignmentPlanner} is the entry point. It searches
 * locally from the present assignment, because a layout that is computed afresh would move nearly
 * every replica.
 */
@NullMarked
package io.castellan.server.balance.core;

import org.jspecify.annotations.NullMarked;
