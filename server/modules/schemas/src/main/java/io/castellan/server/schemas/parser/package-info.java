/** The entry point for all formats: resolves a schema's references and parses it. */
@NullMarked
package io.castellan.server.schemas.parser;

import org.jspecify.annotations.NullMarked;
