/**
 * A small HTTP/1.1 server for the admin, metrics and console endpoints, which handles one request
 * per connection at a time. {@code BlockingHttpClient} is the client for identity providers and
 * webhooks.
 *
 * <p>A connection reads only when it can make progress: the next request after the previous
 * response, and the next body chunk after the previous one is stored. Memory is therefore bounded
 * by one socket read, whatever the client sends. Bodies are streamed in chunks and never
 * aggregated.
 *
 * <p>Rejected alternatives: an aggregating handler would hold a whole snapshot in memory, and a
 * pattern-based router is unnecessary for paths that are a map lookup.
 */
@NullMarked
package io.castellan.server.http;

import org.jspecify.annotations.NullMarked;
