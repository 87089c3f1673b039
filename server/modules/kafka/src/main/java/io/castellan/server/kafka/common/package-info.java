/** Small value types and exceptions that several broker packages share. */
@NullMarked
package io.castellan.server.kafka.common;

import org.jspecify.annotations.NullMarked;
