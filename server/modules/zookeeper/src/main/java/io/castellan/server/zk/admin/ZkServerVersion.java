package io.castellan.server.zk.admin;

import io.castellan.server.config.TextRelease;
import io.castellan.server.metrics.CastellanVersion;
import java.io.File;
import java.net.URISyntaxException;
import java.security.CodeSource;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The version string that the ZooKeeper server reports. It starts with the Apache ZooKeeper release
 * that Castellan is compatible with, because tools check that number. Castellan's own version
 * follows.
 */
public final class ZkServerVersion {
  private static final DateTimeFormatter BUILD_DATE_FORMAT =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm 'UTC'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final DateTimeFormatter LEGACY_BUILD_DATE_FORMAT =
      DateTimeFormatter.ofPattern("MM/dd/yyyy HH:mm 'GMT'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /**
   * The version string, for example {@code 3.9.6-castellan-0.6.0-5f467781, built on 2026-01-31
   * 12:00 UTC}.
   */
  public static final String TEXT = forRelease(TextRelease.R3_9);

  private ZkServerVersion() {}

  /** Returns the version string in the format of the given ZooKeeper release. */
  static String forRelease(TextRelease textRelease) {
    DateTimeFormatter dateFormat =
        textRelease.isFrom(TextRelease.R3_9) ? BUILD_DATE_FORMAT : LEGACY_BUILD_DATE_FORMAT;
    String castellanSuffix = CastellanVersion.TEXT.isEmpty() ? "" : "-" + CastellanVersion.TEXT;
    return textRelease.version()
        + "-castellan"
        + castellanSuffix
        + ", built on "
        + dateFormat.format(builtAt(ZkServerVersion.class.getProtectionDomain().getCodeSource()));
  }

  /** A class from a class data archive has no location if the archive's path is unreadable. */
  static Instant builtAt(@Nullable CodeSource source) {
    try {
      return source == null || source.getLocation() == null
          ? Instant.EPOCH
          : Instant.ofEpochMilli(new File(source.getLocation().toURI()).lastModified());
    } catch (URISyntaxException | IllegalArgumentException notAFile) {
      return Instant.EPOCH;
    }
  }
}
