/**
 * The controller's channels to the other brokers. {@link
 * io.castellan.server.kafka.zk.channel.ControllerChannelManager} takes the controller's output, and
 * a {@link io.castellan.server.kafka.zk.channel.BrokerChannel} sends one broker its requests one at
 * a time, retrying until the broker responds or is gone.
 *
 * <p>A failed request is resent unchanged even if the cluster state has changed since. Newer
 * updates wait behind it in the {@link
 * io.castellan.server.kafka.controller.core.ControllerToBrokerQueue}. The broker may already have
 * executed the request, but epochs make a duplicate harmless.
 */
@NullMarked
package io.castellan.server.kafka.zk.channel;

import org.jspecify.annotations.NullMarked;
