/**
 * Logging setup: output goes to the console, or to rolling files when a script starts a daemon.
 *
 * <p>Logback is configured in code, because parsing its XML slows every startup. An operator can
 * replace this configuration with {@code -Dlogback.configurationFile}. The escaping and rate
 * limiting of {@code LogSanitizer} still apply.
 */
@NullMarked
package io.castellan.server.logging;

import org.jspecify.annotations.NullMarked;
