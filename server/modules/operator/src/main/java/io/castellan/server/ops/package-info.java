/**
 * The operations on a cluster that the web console and the command line share. They are clients,
 * and know neither HTML nor terminals. This package has their helpers.
 */
@NullMarked
package io.castellan.server.ops;

import org.jspecify.annotations.NullMarked;
