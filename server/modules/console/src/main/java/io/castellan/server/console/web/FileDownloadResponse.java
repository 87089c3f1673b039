package io.castellan.server.console.web;

/**
 * The result of a console route that the browser saves as a file.
 *
 * @param fileName the suggested name; characters that are unsafe in a header are replaced
 */
public record FileDownloadResponse(String fileName, String contentType, byte[] content) {}
