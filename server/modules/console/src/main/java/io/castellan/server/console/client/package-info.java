/** What the console adds to the operations' clients, because it acts for many remote users. */
@NullMarked
package io.castellan.server.console.client;

import org.jspecify.annotations.NullMarked;
