package io.castellan.server.kafka.network;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Hooks that release resources when a connection closes, and hooks that complete delayed requests
 * when the client half-closes it. Owned by the connection's event loop.
 */
public final class ConnectionCloseHooks {
  /** Stands in for a list until its first hook, because many connections never register one. */
  private static final List<Runnable> NONE = Collections.emptyList();

  private List<Runnable> hooks = NONE;
  private List<Runnable> inputClosedHooks = NONE;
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

  @SuppressWarnings("ReferenceEquality") // Other empty lists are mutable.
  private static List<Runnable> with(List<Runnable> current, Runnable hook) {
    // Not a hash set: there are few hooks, and hashing a new object calls into the JVM.
    List<Runnable> mutable = current == NONE ? new ArrayList<>(2) : current;
    if (!mutable.contains(hook)) {
      mutable.add(hook);
    }
    return mutable;
  }

  private static void runAll(List<Runnable> pending) {
    List<Runnable> all = new ArrayList<>(pending);
    pending.clear();
    all.forEach(Runnable::run);
  }
}
