/**
 * The group coordinator, written as state machines: a request and the current time go in;
 * responses, timer deadlines and records to append come out. This package uses no clock, thread,
 * socket or file. The coordinator runtime calls it on the lane of the group's {@code
 * __consumer_offsets} partition and applies the effects it returns.
 *
 * <p>A {@link io.castellan.server.kafka.group.GroupCoordinatorShard} holds the groups and their
 * committed offsets. Each group type has its own subpackage, built on the {@code common}
 * subpackage.
 *
 * <p>Request costs: a heartbeat from a reconciled member takes a few map lookups, regardless of the
 * number of members or partitions, and writes nothing. An offset commit takes the same lookups and
 * also appends its record. A classic JoinGroup checks counters instead of iterating over the
 * members; completing a classic rebalance visits each member once. With server-side assignment, all
 * changes that arrive during one log write share one assignor run, which visits every member and
 * partition. Runs are separated by {@code group.consumer.assignment.interval.ms} or, if that is not
 * set, by one millisecond per member, up to a second.
 */
@NullMarked
package io.castellan.server.kafka.group;

import org.jspecify.annotations.NullMarked;
