package io.castellan.zk.protocol.net;

/**
 * The {@code stmk} command, the only four-letter word that has an argument.
 *
 * @param mask the trace mask, from the eight bytes after the command
 */
public record SetTraceMask(long mask) {}
