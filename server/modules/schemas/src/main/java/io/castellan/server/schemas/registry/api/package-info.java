/**
 * The routes of Confluent's REST API. A route authorizes a request and turns it into a decision on
 * the state. It does no I/O, so it can be repeated on a newer state.
 */
@NullMarked
package io.castellan.server.schemas.registry.api;

import org.jspecify.annotations.NullMarked;
