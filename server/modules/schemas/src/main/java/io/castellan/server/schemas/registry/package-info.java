/**
 * A schema registry with the REST API of Confluent's, on the broker in this process. This package
 * has the listener, the logins and the threads; {@code api} has the routes, {@code core} the rules,
 * and {@code store} the topic.
 */
@NullMarked
package io.castellan.server.schemas.registry;

import org.jspecify.annotations.NullMarked;
