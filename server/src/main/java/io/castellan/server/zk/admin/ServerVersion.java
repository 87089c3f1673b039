package io.castellan.server.zk.admin;

import io.castellan.server.config.TextRelease;
import io.castellan.server.metrics.Version;
import java.io.File;
import java.net.URISyntaxException;
import java.security.CodeSource;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * The version string that the server reports. It starts with the ZooKeeper release whose protocol,
 * disk format and command output Castellan implements, because tools compare that part, followed by
 * Castellan's own version.
 */
public final class ServerVersion {
  private static final DateTimeFormatter MINUTES =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm 'UTC'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final DateTimeFormatter OLD_MINUTES =
      DateTimeFormatter.ofPattern("MM/dd/yyyy HH:mm 'GMT'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /**
   * The version string, for example {@code 3.9.6-castellan-0.1.0-5f467781, built on 2026-01-31
   * 12:00 UTC}.
   */
  public static final String TEXT = in(TextRelease.R3_9);

  private ServerVersion() {}

  /** Returns the version string in the format of the given ZooKeeper release. */
  static String in(TextRelease texts) {
    DateTimeFormatter minutes = texts.isFrom(TextRelease.R3_9) ? MINUTES : OLD_MINUTES;
    String release = Version.TEXT.isEmpty() ? "" : "-" + Version.TEXT;
    return texts.version() + "-castellan" + release + ", built on " + minutes.format(builtAt());
  }

  private static Instant builtAt() {
    CodeSource source = ServerVersion.class.getProtectionDomain().getCodeSource();
    try {
      return source == null
          ? Instant.EPOCH
          : Instant.ofEpochMilli(new File(source.getLocation().toURI()).lastModified());
    } catch (URISyntaxException | IllegalArgumentException notAFile) {
      return Instant.EPOCH;
    }
  }
}
