/** The operations on ACLs and SCRAM users. */
@NullMarked
package io.castellan.server.ops.access;

import org.jspecify.annotations.NullMarked;
