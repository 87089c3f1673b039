package io.castellan.server.tls;

import io.castellan.server.storage.NativeLibraries;
import io.netty.handler.ssl.OpenSsl;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads netty-tcnative's BoringSSL library when this class is first used. */
final class BoringSslLibrary {
  private static final Logger log = LoggerFactory.getLogger(BoringSslLibrary.class);

  private static final boolean LOADED = load();

  private BoringSslLibrary() {}

  /** Returns whether the library is usable. If it is not, the reason has been logged once. */
  static boolean isLoaded() {
    return LOADED;
  }

  private static boolean load() {
    List<String> problems = NativeLibraries.loadNetty("BoringSSL", OpenSsl::isAvailable);
    if (OpenSsl.isAvailable()) {
      return true;
    }
    log.warn(
        "Cannot load the native BoringSSL library, so TLS uses the JDK, which needs more CPU time."
            + " The library needs Linux with glibc or macOS, on x86-64 or AArch64, and a"
            + " -Djava.io.tmpdir that is writable and not mounted noexec reason={}",
        problems.isEmpty() ? describe(OpenSsl.unavailabilityCause()) : problems);
    return false;
  }

  /** Netty tries several library names, the most specific first, and suppresses each failure. */
  private static String describe(Throwable failure) {
    Throwable cause = failure.getSuppressed().length > 0 ? failure.getSuppressed()[0] : failure;
    return String.valueOf(cause.getCause() == null ? cause : cause.getCause());
  }
}
