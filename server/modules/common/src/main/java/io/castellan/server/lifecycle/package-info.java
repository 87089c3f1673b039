/**
 * Support for starting and stopping a server. This package closes a server's components in order at
 * shutdown. It also records whether the server is embedded in another application's JVM.
 */
@NullMarked
package io.castellan.server.lifecycle;

import org.jspecify.annotations.NullMarked;
