/**
 * Translates the environment variables of the common Kafka and ZooKeeper container images into the
 * keys of server.properties and zoo.cfg. {@link
 * io.castellan.server.config.env.ServerConfigFromEnvVars} is the entry point. Nothing in this
 * package writes a file or runs a command.
 */
@NullMarked
package io.castellan.server.config.env;

import org.jspecify.annotations.NullMarked;
