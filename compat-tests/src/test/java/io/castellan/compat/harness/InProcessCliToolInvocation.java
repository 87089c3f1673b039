package io.castellan.compat.harness;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one command-line tool inside the {@link ApacheCliToolWorker} JVM, as if the tool had its own
 * JVM. The tool ends when its last non-daemon thread ends or one of its threads calls exit. Its
 * shutdown hooks then run.
 *
 * <p>Each tool has its own thread group, which identifies its threads. Its class loader cannot see
 * the test harness classes.
 */
final class InProcessCliToolInvocation {
  private static final long HOOK_TIMEOUT_MS = 10_000;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** The I/O threads of clients that a tool leaves open. An interrupt makes them spin for ever. */
  private static final String SELECTOR_THREADS =
      ".*-SendThread.*|kafka-(admin-client|producer-network)-thread.*";

  private final CliToolRunRequest request;
  private final ClassLoader loader;
  private final ToolThreadGroup group = new ToolThreadGroup(this);
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private final ByteArrayOutputStream events = new ByteArrayOutputStream();
  private final CountDownLatch exited = new CountDownLatch(1);
  private volatile int status;
  private volatile boolean finished;

  InProcessCliToolInvocation(CliToolRunRequest request, ClassLoader loader) {
    this.request = request;
    this.loader = loader;
  }

  /**
   * Returns the tool invocation that the calling thread belongs to, or null if the thread belongs
   * to no tool.
   */
  static @Nullable InProcessCliToolInvocation current() {
    for (ThreadGroup g = Thread.currentThread().getThreadGroup(); g != null; g = g.getParent()) {
      if (g instanceof ToolThreadGroup group) {
        return group.owner;
      }
    }
    return null;
  }

  CliToolResult run() {
    Set<Thread> hooksBefore = new HashSet<>(hooks().keySet());
    System.setIn(new LineByLineInput(request.input().iterator()));
    Thread main = new Thread(group, this::main, "main");
    main.setContextClassLoader(loader);
    main.start();
    boolean ended = awaitEnd();
    if (ended) {
      runHooks(hooksBefore);
    } else {
      captureOutput(true, threadDump().getBytes(StandardCharsets.UTF_8));
    }
    finished = true;
    hooks().keySet().retainAll(hooksBefore);
    toolThreads().stream()
        .filter(thread -> !thread.getName().matches(SELECTOR_THREADS))
        .forEach(Thread::interrupt);
    return new CliToolResult(
        ended ? status : CliToolResult.HUNG, text(out), text(err), text(events));
  }

  private void main() {
    try {
      Class<?> tool = Class.forName(request.mainClass(), true, loader);
      tool.getMethod("main", String[].class)
          .invoke(null, (Object) request.arguments().toArray(String[]::new));
    } catch (InvocationTargetException e) {
      reportFailure(e.getCause() == null ? e : e.getCause());
    } catch (ReflectiveOperationException | LinkageError e) {
      reportFailure(e);
    }
  }

  private void reportFailure(Throwable e) {
    if (!finished) {
      System.err.print("Exception in thread \"main\" ");
      e.printStackTrace();
      status = 1;
    }
  }

  /**
   * Simulates {@code System.exit} for the tool. Like the real method, it never returns normally.
   */
  private void exit(int code) {
    synchronized (this) {
      if (exited.getCount() > 0) {
        status = code;
        exited.countDown();
      }
    }
    while (!finished) {
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new Exited();
  }

  void captureOutput(boolean error, byte[] bytes, int offset, int length) {
    if (!finished) {
      boolean event = isEventThread(Thread.currentThread());
      ByteArrayOutputStream stream = event ? events : error && !request.echo() ? err : out;
      stream.write(bytes, offset, length);
    }
  }

  private void captureOutput(boolean error, byte[] bytes) {
    captureOutput(error, bytes, 0, bytes.length);
  }

  private static boolean isEventThread(Thread thread) {
    return thread.getName().endsWith("-EventThread");
  }

  /** ZooKeeper's client prints its events in a thread of their own, which "quit" would outrun. */
  private void awaitEvents() {
    for (Thread thread : toolThreads()) {
      while (isEventThread(thread)
          && thread.isAlive()
          && !finished
          && !(queueOf(thread).isEmpty() && thread.getState() == Thread.State.WAITING)) {
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
  }

  private static Collection<?> queueOf(Thread eventThread) {
    try {
      var field = eventThread.getClass().getDeclaredField("waitingEvents");
      field.setAccessible(true);
      return (Collection<?>) field.get(eventThread);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Cannot access the events of " + eventThread, e);
    }
  }

  private boolean awaitEnd() {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(request.timeoutMs());
    while (exited.getCount() > 0 && nonDaemonThreadCount() > 0) {
      if (System.nanoTime() > deadline) {
        return false;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    return true;
  }

  private int nonDaemonThreadCount() {
    int count = 0;
    for (Thread thread : toolThreads()) {
      count += thread.isDaemon() ? 0 : 1;
    }
    return count;
  }

  private List<Thread> toolThreads() {
    Thread[] threads = new Thread[group.activeCount() + 16];
    return Arrays.asList(Arrays.copyOf(threads, group.enumerate(threads)));
  }

  private void runHooks(Set<Thread> hooksBefore) {
    List<Thread> toolHooks = new ArrayList<>(hooks().keySet());
    toolHooks.removeAll(hooksBefore);
    toolHooks.forEach(Thread::start);
    for (Thread hook : toolHooks) {
      try {
        hook.join(HOOK_TIMEOUT_MS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private String threadDump() {
    StringBuilder dump =
        new StringBuilder("Tool hung; thread dump after " + request.timeoutMs() + " ms:\n");
    for (Thread thread : toolThreads()) {
      dump.append(thread.getName()).append('\n');
      for (StackTraceElement frame : thread.getStackTrace()) {
        dump.append("    at ").append(frame).append('\n');
      }
    }
    return dump.toString();
  }

  private static String text(ByteArrayOutputStream stream) {
    return stream.toString(StandardCharsets.UTF_8);
  }

  /**
   * Returns the JVM's internal map of shutdown hooks. The host JVM is started with {@code
   * --add-opens} to allow this.
   */
  // The cast is safe: the field is declared as a map from Thread to Thread.
  @SuppressWarnings("unchecked")
  private static Map<Thread, Thread> hooks() {
    try {
      var field = Class.forName("java.lang.ApplicationShutdownHooks").getDeclaredField("hooks");
      field.setAccessible(true);
      return (Map<Thread, Thread>) field.get(null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Cannot access the JVM's shutdown hooks", e);
    }
  }

  /** Ends a thread that has called exit. */
  private static final class Exited extends Error {
    private static final long serialVersionUID = 1;
  }

  /**
   * The thread group that identifies one tool's threads. {@link ExitAgent} gives it their exits.
   */
  private static final class ToolThreadGroup extends ThreadGroup implements IntConsumer {
    private final InProcessCliToolInvocation owner;

    ToolThreadGroup(InProcessCliToolInvocation owner) {
      super("tool");
      this.owner = owner;
    }

    @Override
    public void accept(int status) {
      owner.exit(status);
    }

    @Override
    public void uncaughtException(Thread thread, Throwable e) {
      if (!owner.finished && !(e instanceof Exited)) {
        super.uncaughtException(thread, e);
      }
    }
  }

  /**
   * An input stream that serves as a tool's standard input and returns at most one line per read
   * call. When the tool asks for the next line, it has therefore finished processing the previous
   * one.
   */
  private final class LineByLineInput extends InputStream {
    private final Iterator<String> lines;
    private byte[] line = {};
    private int position;

    LineByLineInput(Iterator<String> lines) {
      this.lines = lines;
    }

    @Override
    public int read() {
      byte[] singleByte = new byte[1];
      return read(singleByte, 0, 1) < 0 ? -1 : singleByte[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) {
      if (position == line.length) {
        awaitEvents();
        if (!lines.hasNext()) {
          return -1;
        }
        line = (lines.next() + "\n").getBytes(StandardCharsets.UTF_8);
        position = 0;
        if (request.echo()) {
          captureOutput(false, "> ".getBytes(StandardCharsets.UTF_8));
          captureOutput(false, line);
        }
      }
      int count = Math.min(length, line.length - position);
      System.arraycopy(line, position, bytes, offset, count);
      position += count;
      return count;
    }
  }
}
