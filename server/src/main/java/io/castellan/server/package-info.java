/**
 * The server's entry point ({@link io.castellan.server.Castellan}) and the class that starts and
 * stops its services ({@link io.castellan.server.Node}). Start reading there.
 */
@NullMarked
package io.castellan.server;

import org.jspecify.annotations.NullMarked;
