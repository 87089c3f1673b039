/** Compares Castellan's MQTT with RabbitMQ's, and with Mosquitto's where RabbitMQ falls short. */
@NullMarked
package io.castellan.compat.mqtt;

import org.jspecify.annotations.NullMarked;
