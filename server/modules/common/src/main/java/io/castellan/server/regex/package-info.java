/** Regular expressions that clients and console users supply, matched at a bounded cost. */
@NullMarked
package io.castellan.server.regex;

import org.jspecify.annotations.NullMarked;
