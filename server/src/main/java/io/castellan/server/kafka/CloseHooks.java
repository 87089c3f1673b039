package io.castellan.server.kafka;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;

/**
 * What must be released when a connection closes, and which waits end when its client stops
 * sending. Owned by the connection's event loop.
 */
public final class CloseHooks {
  private final Set<Runnable> hooks = Collections.newSetFromMap(new IdentityHashMap<>(4));
  private final Set<Runnable> waits = Collections.newSetFromMap(new IdentityHashMap<>(4));
  private boolean closed;
  private boolean inputClosed;

  /**
   * Whether the client has stopped sending. It may be gone, so a request should not wait for data
   * on its behalf.
   */
  public boolean isInputClosed() {
    return inputClosed;
  }

  /** Runs a hook that ends a wait when the client stops sending; at once if it has. */
  public void addWait(Runnable end) {
    if (inputClosed) {
      end.run();
    } else {
      waits.add(end);
    }
  }

  /** Forgets a wait that has ended. */
  public void removeWait(Runnable end) {
    waits.remove(end);
  }

  /** Run a hook when the connection closes; at once if it has. */
  public void add(Runnable hook) {
    if (closed) {
      hook.run();
    } else {
      hooks.add(hook);
    }
  }

  /** Forget a hook that was added. */
  public void remove(Runnable hook) {
    hooks.remove(hook);
  }

  void onInputClosed() {
    inputClosed = true;
    runAll(waits);
  }

  void onClosed() {
    closed = true;
    waits.clear();
    runAll(hooks);
  }

  private static void runAll(Set<Runnable> pending) {
    List<Runnable> all = new ArrayList<>(pending);
    pending.clear();
    all.forEach(Runnable::run);
  }
}
