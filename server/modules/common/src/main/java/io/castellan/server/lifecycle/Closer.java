package io.castellan.server.lifecycle;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes resources in the reverse of the order in which they were opened. A resource that fails to
 * close is logged and does not keep the others open.
 *
 * <p>Not thread-safe. One thread may register the resources and another close them, provided that
 * the registrations happen-before the close.
 */
public final class Closer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Closer.class);

  private record Entry(AutoCloseable resource, BooleanSupplier inUse) {}

  private final Deque<Entry> entries = new ArrayDeque<>();

  /** Registers a resource to be closed later, and returns that resource. */
  public <T extends AutoCloseable> T add(T resource) {
    return addUnlessInUse(resource, () -> false);
  }

  /**
   * Registers a resource to be closed later, and returns the resource. The resource is left open if
   * it is still in use at that time. For example, the data directory lock must not be released
   * while a thread hangs in a disk write, because that write could later damage another server's
   * files.
   *
   * @param inUse evaluated just before the resource would be closed; if true, the resource stays
   *     open until the process exits
   */
  public <T extends AutoCloseable> T addUnlessInUse(T resource, BooleanSupplier inUse) {
    entries.push(new Entry(resource, inUse));
    return resource;
  }

  /**
   * Closes every resource, even if the calling thread is interrupted, and preserves the thread's
   * interrupt status.
   */
  @Override
  public void close() {
    boolean interrupted = Thread.interrupted();
    while (!entries.isEmpty()) {
      Entry entry = entries.pop();
      String name = entry.resource().getClass().getSimpleName();
      if (entry.inUse().getAsBoolean()) {
        log.error(
            "Cannot close a component during shutdown because its thread is still running, possibly"
                + " blocked on a failed disk. Its files stay open until the process exits"
                + " component={}",
            name);
        continue;
      }
      try {
        entry.resource().close();
      } catch (Exception e) {
        log.error("Failed to close a component during shutdown component={}", name, e);
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
