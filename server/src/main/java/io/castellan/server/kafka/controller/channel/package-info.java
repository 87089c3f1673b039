/**
 * The controller's channels to the other brokers. {@link
 * io.castellan.server.kafka.controller.channel.ControllerChannelManager} takes the controller's
 * output, and a {@link io.castellan.server.kafka.controller.channel.BrokerChannel} sends one broker
 * its requests one at a time, retrying until the broker responds or is gone.
 *
 * <p>A failed request is resent unchanged even if the state has moved on. The broker may already
 * have executed it, newer updates wait behind it in the {@link
 * io.castellan.server.kafka.controller.core.ControllerToBrokerQueue}, and epochs make the
 * repetition harmless.
 */
@NullMarked
package io.castellan.server.kafka.controller.channel;

import org.jspecify.annotations.NullMarked;
