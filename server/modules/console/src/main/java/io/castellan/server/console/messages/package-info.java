/** The section of the web console for browsing, searching, producing and exporting records. */
@NullMarked
package io.castellan.server.console.messages;

import org.jspecify.annotations.NullMarked;
