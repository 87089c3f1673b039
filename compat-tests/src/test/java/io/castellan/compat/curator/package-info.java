/**
 * Small programs that exercise Curator's recipes as applications do, and throw an exception if a
 * recipe misbehaves. They run in a separate JVM with Curator's own class path.
 */
@NullMarked
package io.castellan.compat.curator;

import org.jspecify.annotations.NullMarked;
