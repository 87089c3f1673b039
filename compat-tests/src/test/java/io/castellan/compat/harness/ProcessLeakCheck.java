package io.castellan.compat.harness;

import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that kills any child processes that a test class leaves running, and fails the
 * class.
 */
public final class ProcessLeakCheck implements AfterAllCallback {

  @Override
  public void afterAll(ExtensionContext context) {
    List<ProcessHandle> leaked =
        ProcessHandle.current().children().filter(ProcessHandle::isAlive).toList();
    if (!leaked.isEmpty()) {
      String names =
          leaked.stream()
              .map(p -> p.pid() + " " + p.info().arguments().map(a -> a[a.length - 1]).orElse(""))
              .collect(Collectors.joining(", "));
      leaked.forEach(ProcessHandle::destroyForcibly);
      throw new AssertionError(context.getDisplayName() + " left processes running: " + names);
    }
  }
}
