/**
 * {@code castellan bundle}: an archive about the local nodes and their cluster, for a bug report.
 *
 * <p>It must work when the server does not, so it validates no config and gives each step a time
 * limit. It reads all configs before it writes anything, because one node's log may quote another's
 * secret.
 *
 * <p>Metrics come only from endpoints that are already open. Starting the JMX agent of a running
 * server would leave it with a port that needs no login.
 */
@NullMarked
package io.castellan.server.tool.bundle;

import org.jspecify.annotations.NullMarked;
