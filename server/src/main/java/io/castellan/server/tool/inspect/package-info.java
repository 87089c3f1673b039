/**
 * {@code castellan inspect} and {@code castellan accept-loss}. They read a node's files and open no
 * connection, so they also work for a node that does not start. Each server reports on its own
 * directories.
 */
@NullMarked
package io.castellan.server.tool.inspect;

import org.jspecify.annotations.NullMarked;
