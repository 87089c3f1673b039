/**
 * Routing, login sessions, request checks and rendering for the web console.
 *
 * <p>A route is declared once, with a record for its input and one for its output. That declaration
 * yields the HTML page, the JSON endpoint under {@code /api/v1} and its OpenAPI description.
 */
@NullMarked
package io.castellan.server.console.web;

import org.jspecify.annotations.NullMarked;
