/** {@code castellan run --cluster} and {@code --ensemble}: several servers on one machine. */
@NullMarked
package io.castellan.server.tool.localcluster;

import org.jspecify.annotations.NullMarked;
