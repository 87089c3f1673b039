/**
 * The section of the web console for consumer groups of every type, their lag and their offsets.
 */
@NullMarked
package io.castellan.server.console.groups;

import org.jspecify.annotations.NullMarked;
