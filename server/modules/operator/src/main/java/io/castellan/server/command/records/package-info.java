/**
 * The commands {@code produce}, {@code consume} and {@code schema}, and their forms of input and
 * output.
 */
@NullMarked
package io.castellan.server.command.records;

import org.jspecify.annotations.NullMarked;
