package io.castellan.server.accident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.HarmlessOperation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.function.Executable;

/** One run of a cell: the operator's actions and the verdicts. Used by one thread. */
final class Trial {
  /** The timeout after which a deployment should give up on a silent node. */
  static final int SESSION_MS = 3_000;

  /** How long to wait for something that may rightly never happen. */
  static final long PATIENCE_MS = Long.getLong("castellan.patience.ms", 2 * SESSION_MS);

  private static final long DEADLINE_MS = 15 * PATIENCE_MS;

  final Site site;
  final Workload workload;
  private final Ledger ledger = new Ledger();
  private final RabbitRemedies rabbitRemedies;
  private int round;
  private boolean lossAccepted;

  Trial(Site site, Workload workload) {
    this.site = site;
    this.workload = workload;
    this.rabbitRemedies = new RabbitRemedies(site);
  }

  void run(Accident accident, Victim victim) throws Exception {
    try (Closer cleanUp = new Closer()) {
      setUp(cleanUp);
      expectServed();
      site.log.step("accident " + accident + " " + victim.name());
      accident.script.run(this, victim);
      site.log.rabbitProblems().forEach(RabbitRemedies::checkWording);
      // Nothing knows the earlier ids once every volume has been wiped or replaced.
      if (site.volumes().stream()
          .anyMatch(volume ->
              !victim.volumes().contains(volume) && Files.notExists(volume.sibling("unmounted")))) {
        assertEquals(List.of(), ledger.reusedIds(), "Ids were given twice");
      }
    }
  }

  void run(HarmlessOperation operation) throws Exception {
    try (Closer cleanUp = new Closer()) {
      setUp(cleanUp);
      operation.run(new Unattended());
      awaitServed();
    }
  }

  private void setUp(Closer cleanUp) throws IOException {
    site.log.capture("operator");
    cleanUp.add(site.network);
    site.machines.forEach(machine -> cleanUp.<AutoCloseable>add(machine::kill));
    for (Volume volume : disks()) {
      Files.createDirectories(volume.path());
    }
  }

  /** The deployment without an operator: no remedy is followed, and no start is repeated. */
  private final class Unattended implements HarmlessOperation.Subject {
    @Override
    public List<Path> volumes() {
      return site.volumes().stream().map(Volume::path).toList();
    }

    @Override
    public void start() throws InterruptedException {
      site.machines.forEach(machine -> machine.start(Map.of()));
      await(
          "A start hangs", () -> assertFalse(site.machines.stream().anyMatch(Machine::isStarting)));
      site.machines.forEach(machine -> assertTrue(machine.isRunning(), machine + " has refused"));
      if (!ledger.acknowledged().isEmpty()) {
        awaitServed();
      }
    }

    @Override
    public void stop() throws InterruptedException {
      for (int i = site.machines.size() - 1; i >= 0; i--) {
        site.machines.get(i).stop();
      }
    }

    @Override
    public void kill() throws InterruptedException {
      for (int i = site.machines.size() - 1; i >= 0; i--) {
        site.machines.get(i).kill();
      }
    }

    @Override
    public void write() throws InterruptedException {
      round++;
      await("Writes fail", () -> workload.write(ledger, round));
      await("Replicas are not in sync", workload::checkInSync);
    }

    @Override
    public Runnable mark() {
      Set<String> before = ledger.acknowledged().keySet();
      return () -> ledger.retain(before);
    }
  }

  /** Starts machines, which may refuse or wait. */
  void start(List<Machine> machines, Map<String, String> overrides) throws InterruptedException {
    machines.forEach(machine -> machine.start(overrides));
    retry(
        PATIENCE_MS,
        () -> assertFalse(machines.stream().anyMatch(Machine::isStarting), "starting"));
  }

  void stop(List<Machine> machines) throws InterruptedException {
    for (Machine machine : machines) {
      machine.stop();
    }
  }

  /**
   * Writes what the deployment accepts.
   *
   * @param standIns volumes that will be swapped back. If there are no others, then nothing shows
   *     that they are the wrong ones, and what is written now may go with them.
   */
  void tryToWrite(List<Volume> standIns) throws InterruptedException {
    Set<String> before = ledger.acknowledged().keySet();
    round++;
    if (site.machines.stream().anyMatch(Machine::isAlive)) {
      retry(PATIENCE_MS, () -> workload.write(ledger, round));
    }
    site.log.step((ledger.acknowledged().size() - before.size()) + " writes acknowledged");
    if (standIns.containsAll(site.volumes())) {
      ledger.retain(before);
    }
  }

  /** Keeps writing until the sessions of silent nodes have expired. */
  void writeThroughTimeouts() throws InterruptedException {
    round++;
    retry(
        SESSION_MS + PATIENCE_MS,
        () -> {
          workload.write(ledger, round);
          fail("all writes are acknowledged");
        });
  }

  /** Writes off what is on no disk. From now on the operator follows every remedy in the log. */
  void acceptLoss() throws InterruptedException {
    await("The disks cannot be read", () -> ledger.retain(valuesOnDisk()));
    site.log.takeProblems();
    lossAccepted = true;
  }

  /** Writes off what a power cut has left on no disk, unless it was promised an fsync. */
  void writeOffUnsynced() throws IOException {
    Map<String, String> promised = ledger.acknowledged();
    Set<String> onDisk = valuesOnDisk();
    promised
        .entrySet()
        .removeIf(
            write -> !onDisk.contains(write.getKey()) && !workload.isFsynced(write.getValue()));
    ledger.retain(promised.keySet());
  }

  /** Expects that all machines run, take writes, and serve every value in its place. */
  void expectServed() throws InterruptedException {
    awaitWritable();
    awaitServed();
  }

  /** Expects the same of the machines that are alive, without any remedy. */
  void expectServedByTheRest() throws InterruptedException {
    round++;
    await("Writes fail with a machine down", () -> workload.write(ledger, round));
    awaitServed();
  }

  private void awaitServed() throws InterruptedException {
    await(
        "Acknowledged writes are not served",
        () -> {
          Map<String, String> missing = ledger.acknowledged();
          missing.entrySet().removeAll(workload.read().entrySet());
          assertEquals(Map.of(), missing);
        });
  }

  /**
   * The verdict if the metadata is gone or the history has forked, so that not all can be served:
   * the remedies lead to a working deployment, and every value is still on a disk.
   */
  void expectKept() throws InterruptedException, IOException {
    awaitWritable();
    for (int i = site.machines.size() - 1; i >= 0; i--) {
      site.machines.get(i).kill();
    }
    Map<String, String> missing = ledger.acknowledged();
    missing.keySet().removeAll(valuesOnDisk());
    assertEquals(Map.of(), missing, "Acknowledged writes were deleted");
  }

  private void awaitWritable() throws InterruptedException {
    if (!lossAccepted) {
      site.log.takeProblems(); // They are about an accident that has been undone.
    }
    round++;
    await(
        "Writes fail",
        () -> {
          operate();
          workload.write(ledger, round);
        });
    await(
        "Replicas are not in sync",
        () -> {
          operate();
          workload.checkInSync();
        });
  }

  /** Follows the remedies, restarts what has stopped, and throws unless all machines run. */
  private void operate() throws IOException, InterruptedException {
    // Listed first, so that no machine restarts before its refusal has been read.
    List<Machine> stopped = site.machines.stream().filter(machine -> !machine.isAlive()).toList();
    Remedies remedies = new Remedies(site);
    for (String problem : site.log.takeProblems()) {
      if (lossAccepted) {
        rabbitRemedies.follow(problem);
        remedies.followAll(problem);
      } else {
        remedies.followMoves(problem);
      }
    }
    stopped.forEach(machine -> machine.start(Map.of()));
    site.machines.forEach(machine -> assertTrue(machine.isRunning(), machine + " is not running"));
  }

  private List<Volume> disks() {
    return Stream.concat(site.volumes().stream(), site.stores.stream()).toList();
  }

  private Set<String> valuesOnDisk() throws IOException {
    return Volume.valuesBelow(site.root);
  }

  private void await(String otherwise, Executable step) throws InterruptedException {
    Throwable failure = retry(DEADLINE_MS, step);
    if (failure != null) {
      throw new AssertionError(otherwise + " in round " + round + ": " + failure, failure);
    }
  }

  /** Returns null once the step has succeeded, or its last failure. */
  private @Nullable Throwable retry(long timeoutMs, Executable step) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    for (long backoffMs = 50; ; backoffMs = Math.min(backoffMs * 3 / 2, 1_000)) {
      try {
        step.execute();
        return null;
      } catch (InterruptedException e) {
        throw e;
      } catch (Throwable failure) {
        if (System.nanoTime() - deadline > 0) {
          site.log.step("gave up: " + failure);
          return failure;
        }
      }
      // Sleep longer than Await would, because a step may restart servers or write more data.
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(backoffMs));
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }
}
