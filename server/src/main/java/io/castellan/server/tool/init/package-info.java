/**
 * {@code castellan init}, which writes the files of a secure KRaft cluster without using the
 * network.
 *
 * <p>Nodes log in to each other with a password and not with their certificates. Public authorities
 * issue no client certificates, and a company's authority also vouches for strangers.
 */
@NullMarked
package io.castellan.server.tool.init;

import org.jspecify.annotations.NullMarked;
