package io.castellan.server.amqp.broker;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** The logins of one protocol on this node. Thread-safe. */
public final class LoginCounters {
  /** The counts since the application started. */
  public record Counts(String protocol, long succeeded, long failed) {}

  private final String protocol;
  private final LongAdder succeeded = new LongAdder();
  private final LongAdder failed = new LongAdder();

  LoginCounters(String protocol) {
    this.protocol = protocol;
  }

  /** Runs a login, which fails by throwing, and counts its outcome. */
  public <T> T count(Supplier<T> login) {
    try {
      T result = login.get();
      succeeded.increment();
      return result;
    } catch (RuntimeException refusal) {
      failed.increment();
      throw refusal;
    }
  }

  public void add(boolean success) {
    (success ? succeeded : failed).increment();
  }

  public Counts counts() {
    return new Counts(protocol, succeeded.sum(), failed.sum());
  }
}
