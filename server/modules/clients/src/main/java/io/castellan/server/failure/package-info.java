/** The failures that the clients, the commands and the console report to a user. */
@NullMarked
package io.castellan.server.failure;

import org.jspecify.annotations.NullMarked;
