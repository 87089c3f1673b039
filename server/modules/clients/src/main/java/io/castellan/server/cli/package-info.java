/**
 * What all {@code castellan} commands share: picocli's set-up, the choice of a cluster and its
 * login, profiles, and the standard streams.
 *
 * <p>{@code run} and {@code check} do not use picocli, because loading it would delay every start
 * of a server. Apache's tools and scripts keep their own syntax.
 *
 * <p>{@code ClusterArguments} chooses a command's cluster.
 */
@NullMarked
package io.castellan.server.cli;

import org.jspecify.annotations.NullMarked;
