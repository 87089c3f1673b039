/**
 * Small client programs for tasks that no Apache tool performs, such as filling a server, listing
 * its contents, or loading it while it is killed.
 *
 * <p>They are main classes that run in a tool host JVM on the client library of an Apache release.
 * They take their input from arguments and report to the test on standard output, one fact per
 * line. They are compiled against one release and run with several, so they use only the API that
 * all of those share.
 */
@NullMarked
package io.castellan.compat.client;

import org.jspecify.annotations.NullMarked;
