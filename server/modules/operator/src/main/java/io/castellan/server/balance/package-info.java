/**
 * Balances and drains brokers through Kafka's admin API, for the command line, the console and the
 * automatic balancer. {@code BalancePlan} is what a user reviews, and {@code BalanceRun} runs it.
 *
 * <p>A run keeps no local state that matters. The controller has the moves in progress, and dynamic
 * configs say whose they are. A run that resumes plans the rest again. A topic or a group would be
 * a tidier place for that state, but cannot be written while the disk to be relieved is full or its
 * leader is dead, and would need further ACLs.
 *
 * <p>That state is versioned ({@code BalanceKeys}), and a {@code MoveRecord} is written before the
 * change that it describes.
 */
@NullMarked
package io.castellan.server.balance;

import org.jspecify.annotations.NullMarked;
