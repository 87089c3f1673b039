package io.castellan.testing;

import org.junit.jupiter.api.extension.Extension;

/** Holds the lock of {@link RealTimers}. */
final class RealTimersLock implements Extension {}
