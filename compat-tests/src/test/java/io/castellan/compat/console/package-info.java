/** Tests of the web console in headless Chromium, on a cluster of three processes. */
@NullMarked
package io.castellan.compat.console;

import org.jspecify.annotations.NullMarked;
