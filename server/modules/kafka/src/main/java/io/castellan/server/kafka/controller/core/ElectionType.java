package io.castellan.server.kafka.controller.core;

/** The type of a requested leader election (KIP-460). */
public enum ElectionType {
  /** Elects the first assigned replica if it is in the ISR. */
  PREFERRED,
  /** Elects any live replica if no ISR member is live, which may lose records. */
  UNCLEAN
}
