/**
 * Decides what {@code .ci/run --changed} runs. {@code .ci/select} compiles these classes before
 * Maven starts, so they use only the JDK.
 */
@NullMarked
package io.castellan.testing.ci;

import org.jspecify.annotations.NullMarked;
