/**
 * Logging setup: output goes to the console, or to rolling files when a script starts a daemon.
 *
 * <p>Logback is configured in code, because parsing its XML slows every startup. An operator's file
 * is applied by its own library, in the package {@code config}. The servers still log to Logback,
 * which has the levels and the escaping and rate limits of {@code LogSanitizer}, and {@code
 * LogBridge} passes the events on.
 *
 * <p>Loggers are named after their classes, and {@code ApacheLoggers} gives them Apache's as
 * further ancestors. Renaming them would not do: Kafka 3 and 4 have different names for one job.
 */
@NullMarked
package io.castellan.server.logging;

import org.jspecify.annotations.NullMarked;
