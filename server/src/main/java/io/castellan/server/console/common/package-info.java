/**
 * Errors, paging, text formatting and the view of the local servers, which all sections of the web
 * console use.
 */
@NullMarked
package io.castellan.server.console.common;

import org.jspecify.annotations.NullMarked;
