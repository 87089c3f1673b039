package io.castellan.server.kafkaclient;

/**
 * Keeps a mirror's delayed request from changing a topic that has been promoted since it was sent.
 * This is Castellan's extension for the requests that have no room for a condition.
 *
 * <p>A client with {@link #CLIENT_ID} may commit offsets, set share groups' offsets and change
 * configs only for topics that have {@code castellan.copy.of}, and gets {@code POLICY_VIOLATION}
 * otherwise. The check runs where the change is ordered with the applications' own. It needs no
 * negotiation, because the requests are ordinary ones to a broker without it.
 */
public final class CopyFence {
  public static final String CLIENT_ID = "castellan-copy-fenced";

  private CopyFence() {}
}
