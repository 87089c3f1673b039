/**
 * Finds an operator's logging file, and has the library for which it was written apply it: Logback,
 * reload4j or Log4j 2. Patterns, rolling and queues are the library's, which loads only for such a
 * file.
 *
 * <p>A file is adapted between parsing and opening: nothing in it may reach JNDI, a URL or a script
 * engine, and a client's text may not end a JSON string. A library's own reloading would skip that
 * step, so {@code LogSetup} watches the file.
 *
 * <p>Translating Log4j's files for Logback would save the jars, but the three pattern languages and
 * ways of rolling differ in many details.
 */
@NullMarked
package io.castellan.server.logging.config;

import org.jspecify.annotations.NullMarked;
