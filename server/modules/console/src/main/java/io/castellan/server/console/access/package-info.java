/** The section of the web console for ACLs, SCRAM users and quotas. */
@NullMarked
package io.castellan.server.console.access;

import org.jspecify.annotations.NullMarked;
