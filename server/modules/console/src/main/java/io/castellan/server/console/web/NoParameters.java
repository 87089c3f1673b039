package io.castellan.server.console.web;

/** The input of a console route that takes no parameters. */
public record NoParameters() {}
