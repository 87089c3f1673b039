package io.castellan.server.simulation;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A simulated machine that runs at most one process. Scheduled actions belong to the process
 * incarnation that scheduled them and are dropped when it crashes.
 */
public final class SimulatedHost {
  private final DiscreteEventSimulation simulation;
  private final int id;
  private final Program program;
  private int incarnation;
  private boolean up;
  private long skewMs;
  private boolean paused;

  /** The actions that became due while this simulated host was paused, in order. */
  private final Deque<Runnable> deferredActions = new ArrayDeque<>();

  /** The program that runs on a simulated host. It is notified when the host starts or crashes. */
  public interface Program {
    /** Called when the process starts, to recover its state from disk. */
    void onStart();

    /** Called when the process crashes, to discard its volatile state. */
    void onCrash();
  }

  /** Creates a simulated host whose process has not been started. */
  public SimulatedHost(DiscreteEventSimulation simulation, int id, Program program) {
    this.simulation = simulation;
    this.id = id;
    this.program = program;
  }

  public int id() {
    return id;
  }

  /** Returns true if the process is running. */
  public boolean isUp() {
    return up;
  }

  /** Returns the current time on this simulated host's clock, which includes its clock skew. */
  public long nowMs() {
    return simulation.nowMs() + skewMs;
  }

  /** Sets the clock skew: how far this host's clock is ahead of the simulation's virtual time. */
  public void setClockSkew(long ms) {
    skewMs = ms;
  }

  /** Starts the process if it is down, or resumes it if it is paused. */
  public void start() {
    if (paused) {
      resume();
    } else if (!up) {
      up = true;
      incarnation++;
      simulation.trace("host " + id + " starts");
      program.onStart();
    }
  }

  /** Crashes the process if it is running. */
  public void crash() {
    if (up) {
      up = false;
      paused = false;
      deferredActions.clear();
      incarnation++;
      simulation.trace("host " + id + " crashes");
      program.onCrash();
    }
  }

  /** Schedules an action that runs only if the current process is still alive. */
  public void after(long delayMs, Runnable action) {
    int scheduledBy = incarnation;
    simulation.after(
        delayMs,
        () -> {
          if (up && incarnation == scheduledBy) {
            runWhenResumed(action);
          }
        });
  }

  /**
   * Pauses the process, like SIGSTOP or a long GC pause. Its timers fire late, and incoming
   * messages queue up as in socket buffers.
   */
  public void pause(long ms) {
    if (up && !paused) {
      paused = true;
      int pausedIn = incarnation;
      simulation.trace("host " + id + " pauses for " + ms + " ms");
      simulation.after(
          ms,
          () -> {
            if (paused && incarnation == pausedIn) {
              resume();
            }
          });
    }
  }

  /** Returns true if the process is paused. */
  public boolean isPaused() {
    return paused;
  }

  private void resume() {
    paused = false;
    simulation.trace("host " + id + " resumes");
    while (!paused && !deferredActions.isEmpty()) {
      deferredActions.remove().run();
    }
  }

  /** Runs an action now, or when the process resumes if it is paused. */
  public void runWhenResumed(Runnable action) {
    if (paused) {
      deferredActions.add(action);
    } else {
      action.run();
    }
  }
}
