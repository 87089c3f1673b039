package io.castellan.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Marks a test whose servers must meet deadlines of a few seconds, such as a session timeout. Such
 * tests would starve each other, so only {@code castellan.timer.slots} of them run on the machine
 * at a time, by default one.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(RealTimersLock.class)
public @interface RealTimers {}
