package io.castellan.server.balance.core;

/**
 * What a plan may not do.
 *
 * @param maxDiskUse the share of a disk's size, from 0 to 1, beyond which no move fills it
 * @param keepsRacks whether a drain is refused if it would weaken a partition's spread over racks
 */
public record PlanLimits(double maxDiskUse, boolean keepsRacks) {
  public static final int DEFAULT_DISK_PERCENT = 85;
  public static final PlanLimits DEFAULT = new PlanLimits(DEFAULT_DISK_PERCENT / 100.0, true);
}
