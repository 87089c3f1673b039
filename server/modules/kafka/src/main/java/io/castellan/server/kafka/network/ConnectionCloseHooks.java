package io.castellan.server.kafka.network;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;

/**
 * Hooks that release resources when a connection closes, and hooks that complete delayed requests
 * when the client half-closes it. Owned by the connection's event loop.
 */
public final class ConnectionCloseHooks {
  /** Stands in for a set until its first hook, because many connections never register one. */
  private static final Set<Runnable> NONE = Collections.emptySet();

  private Set<Runnable> hooks = NONE;
  private Set<Runnable> inputClosedHooks = NONE;
  private boolean closed;
  private boolean inputClosed;

  /**
   * Returns whether the client has half-closed the connection. Such a client may be gone, so its
   * requests should not be delayed to wait for data.
   */
  public boolean isInputClosed() {
    return inputClosed;
  }

  /**
   * Registers a hook that completes a delayed request when the client stops sending. Runs it
   * immediately if the client already has.
   */
  public void addInputClosedHook(Runnable hook) {
    if (inputClosed) {
      hook.run();
    } else {
      inputClosedHooks = with(inputClosedHooks, hook);
    }
  }

  /**
   * Unregisters a hook that was waiting for the client to half-close the connection. Called when
   * the delayed request that registered the hook completes.
   */
  public void removeInputClosedHook(Runnable hook) {
    inputClosedHooks.remove(hook);
  }

  /**
   * Registers a hook to run when the connection closes. Runs it immediately if the connection is
   * already closed.
   */
  public void add(Runnable hook) {
    if (closed) {
      hook.run();
    } else {
      hooks = with(hooks, hook);
    }
  }

  /** Unregisters a close hook. */
  public void remove(Runnable hook) {
    hooks.remove(hook);
  }

  void onInputClosed() {
    inputClosed = true;
    runAll(inputClosedHooks);
  }

  void onInputResumed() {
    inputClosed = false;
  }

  void onClosed() {
    closed = true;
    inputClosedHooks.clear();
    runAll(hooks);
  }

  private static Set<Runnable> with(Set<Runnable> current, Runnable hook) {
    Set<Runnable> mutable =
        current == NONE ? Collections.newSetFromMap(new IdentityHashMap<>(4)) : current;
    mutable.add(hook);
    return mutable;
  }

  private static void runAll(Set<Runnable> pending) {
    List<Runnable> all = new ArrayList<>(pending);
    pending.clear();
    all.forEach(Runnable::run);
  }
}
