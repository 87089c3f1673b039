package io.castellan.server.amqp.relay;

import java.util.function.Consumer;

/** Waits for several queues to store something. It belongs to one event loop. */
public final class Confirm {
  private final Consumer<Boolean> whenDone;
  private final Sender sender;

  /** Starts at one for the creator, so that it cannot finish while parts are still being added. */
  private int pending = 1;

  private boolean ok = true;

  /**
   * Creates a confirm. Each part calls {@link #expect} and later {@link #done}, and the creator
   * calls {@link #done} once after it has added them all. The callback then learns whether all
   * succeeded.
   */
  public Confirm(Consumer<Boolean> whenDone) {
    this(Sender.SERVER, whenDone);
  }

  /** Creates the confirm of a client's message. */
  public Confirm(Sender sender, Consumer<Boolean> whenDone) {
    this.sender = sender;
    this.whenDone = whenDone;
  }

  public Sender sender() {
    return sender;
  }

  public void expect() {
    pending++;
  }

  public void done(boolean succeeded) {
    ok &= succeeded;
    if (--pending == 0) {
      whenDone.accept(ok);
    }
  }
}
