/**
 * Gives a cluster the topics, users and ACLs that are wanted. What is not listed stays as it is,
 * because an absence from a file may be a mistake.
 */
@NullMarked
package io.castellan.server.ops.provision;

import org.jspecify.annotations.NullMarked;
