/**
 * The conservation law for MQTT and STOMP, as random histories of clients. They know only what the
 * server tells them, so they run on any cluster while a test injects faults.
 */
@NullMarked
package io.castellan.testing.pubsub;

import org.jspecify.annotations.NullMarked;
