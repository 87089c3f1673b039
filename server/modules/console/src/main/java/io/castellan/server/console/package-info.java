/**
 * The HTTP listener that serves the web console, its JSON API, Prometheus metrics and health
 * checks.
 *
 * <p>The console is a client of the Kafka and ZooKeeper protocols and imports neither server. It
 * can therefore run alone against an Apache cluster, and the brokers apply their own ACLs to
 * everything that a user does. Each subpackage other than {@code common}, {@code client} and {@code
 * web} is one section of the console.
 *
 * <p>The templates are in {@code src/main/jte}.
 */
@NullMarked
package io.castellan.server.console;

import org.jspecify.annotations.NullMarked;
