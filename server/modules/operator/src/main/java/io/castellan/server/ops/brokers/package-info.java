/**
 * Reads and changes the brokers' configs and log levels, and finds out what software they run.
 *
 * <p>A broker stores any key that it does not know, because a plug-in might read it. A mistyped key
 * is therefore caught here, before it is sent.
 */
@NullMarked
package io.castellan.server.ops.brokers;

import org.jspecify.annotations.NullMarked;
