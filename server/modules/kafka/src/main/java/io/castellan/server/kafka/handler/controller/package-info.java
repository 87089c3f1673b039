/** Handlers of the requests between the controller and the brokers, in both directions. */
@NullMarked
package io.castellan.server.kafka.handler.controller;

import org.jspecify.annotations.NullMarked;
