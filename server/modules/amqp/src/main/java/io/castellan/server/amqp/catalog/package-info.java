/**
 * The state that all nodes share: the definitions, which nodes are up, and where the internal
 * topics are. Everything here runs on the control lane, unless it says that it is thread-safe.
 *
 * <p>The leader of the definitions' partition is their only writer, and pushes each change to every
 * node that follows it before it responds. Nodes do not read that log themselves, because a
 * declaration must be visible on all of them once it is confirmed, also on one whose replica lags.
 *
 * <p>Each logged edit is one record, and the version of the definitions is the offset after the
 * last record that they include. A queue's id says when it was declared. So a node can tell a
 * deleted queue from one that it has yet to hear of, provided that versions never go back.
 *
 * <p>A <em>snapshot</em> is a copy of every live record at the end of the log, after which the
 * log's start is deleted. It consists of ordinary records, so it is replicated and repaired like
 * them, and every release can read it.
 *
 * <p>Exclusive queues and their bindings end with their node, so they must survive only the failure
 * of other nodes. During an <em>unlogged period</em> they are kept in the memory of every member
 * instead of the log. A period lasts while the members stay the same and all apply every update,
 * and it ends by logging what is alive. If its writer fails, the next one recalls the definitions
 * from any member that has not restarted.
 */
@NullMarked
package io.castellan.server.amqp.catalog;

import org.jspecify.annotations.NullMarked;
