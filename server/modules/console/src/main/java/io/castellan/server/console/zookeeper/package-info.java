/** The section of the web console for znodes, sessions, watches and the ensemble. */
@NullMarked
package io.castellan.server.console.zookeeper;

import org.jspecify.annotations.NullMarked;
