/**
 * Posts an alert to a webhook when a problem of the cluster has lasted for a while, and again when
 * it has ended. Nothing in this package is loaded unless a webhook is configured.
 */
@NullMarked
package io.castellan.server.console.alerts;

import org.jspecify.annotations.NullMarked;
