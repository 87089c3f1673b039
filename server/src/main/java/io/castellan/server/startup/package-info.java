/**
 * What a process does around the start of its node: it loads and checks the config that the command
 * line or the environment gives, and then writes the files from which scripts and probes learn that
 * the node is ready.
 */
@NullMarked
package io.castellan.server.startup;

import org.jspecify.annotations.NullMarked;
