/** The section of the web console for brokers, leader elections and partition reassignments. */
@NullMarked
package io.castellan.server.console.brokers;

import org.jspecify.annotations.NullMarked;
