/**
 * Code that all sections of the web console share: errors, paging, text formatting and access to
 * the state of the servers in this process.
 */
@NullMarked
package io.castellan.server.console.common;

import org.jspecify.annotations.NullMarked;
