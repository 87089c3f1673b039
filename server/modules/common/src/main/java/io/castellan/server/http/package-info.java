/**
 * A small HTTP/1.1 server for every HTTP endpoint, which handles one request per connection at a
 * time. The APIs share {@code HttpRouter}, {@code HttpTarget} and {@code AuthorizationHeader}.
 * {@code BlockingHttpClient} is the client.
 *
 * <p>A connection reads only when it can make progress: the next request after the previous
 * response, and the next body chunk after the previous one is stored. Memory is therefore bounded
 * by one socket read, whatever the client sends. Bodies are streamed in chunks and never
 * aggregated.
 *
 * <p>Rejected alternative: an aggregating handler would hold a whole snapshot in memory.
 */
@NullMarked
package io.castellan.server.http;

import org.jspecify.annotations.NullMarked;
