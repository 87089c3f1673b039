/**
 * The clients for requests to other brokers: from the controller, from followers, and from leaders
 * to the controller. Their API versions normally follow from {@code inter.broker.protocol.version}.
 */
@NullMarked
package io.castellan.server.kafka.interbroker;

import org.jspecify.annotations.NullMarked;
