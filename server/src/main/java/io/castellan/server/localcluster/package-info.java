/** {@code castellan run --cluster} and {@code --ensemble}: several servers on one machine. */
@NullMarked
package io.castellan.server.localcluster;

import org.jspecify.annotations.NullMarked;
