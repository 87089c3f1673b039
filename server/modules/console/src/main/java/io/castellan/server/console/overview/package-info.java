/** The section of the web console for the cluster's health and its current problems. */
@NullMarked
package io.castellan.server.console.overview;

import org.jspecify.annotations.NullMarked;
