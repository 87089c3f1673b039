/**
 * Small client programs for test tasks that no Apache tool performs, such as filling a server with
 * data, listing its contents, or sending it requests while it is being killed.
 *
 * <p>Each program is a main class that runs in a separate JVM with the client library of an Apache
 * release. It takes its input from arguments and prints its results to standard output, one per
 * line. The programs are compiled against one release but run with several, so they use only the
 * API that all of those releases share.
 */
@NullMarked
package io.castellan.compat.client;

import org.jspecify.annotations.NullMarked;
