package io.castellan.server.copy;

import io.castellan.server.config.ConfigException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that limits a copy's rate. */
public final class CopyRate {
  @Option(
      names = "--throttle",
      paramLabel = "MIB_PER_S",
      description = "The most to copy, in MiB/s (default: no limit)")
  @Nullable Double mib;

  public long bytesPerSecond() {
    if (mib != null && !(mib >= 0.001 && mib <= 100_000)) {
      throw new ConfigException(
          "--throttle must be from 0.001 to 100000. It is in MiB/s, not in bytes");
    }
    return mib == null ? Long.MAX_VALUE : Math.round(mib * (1 << 20));
  }
}
