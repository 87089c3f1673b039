/**
 * The Topics section of the web console: listing, describing, creating, changing and deleting
 * topics.
 */
@NullMarked
package io.castellan.server.console.topics;

import org.jspecify.annotations.NullMarked;
