/** Numbers, sizes and times as the console and the tools show them. */
@NullMarked
package io.castellan.server.text;

import org.jspecify.annotations.NullMarked;
