/**
 * Downloads the jars of Apache's client tools for the launchers in {@code bin/}, and regenerates
 * the lock files that pin them.
 *
 * <p>This package runs in a short-lived JVM of its own, with Maven Resolver added to the class
 * path. The server never loads it.
 */
@NullMarked
package io.castellan.server.tool.clienttools;

import org.jspecify.annotations.NullMarked;
