package io.castellan.compat.bench;

import java.io.IOException;

/** The steps that {@link ScaleBenchmark} measures for one dimension, such as partitions. */
interface ScaleScenario {
  /** Returns the scenario's name, which prefixes its rows in the benchmark's result table. */
  String name();

  /** Returns the number of partitions, connections, groups or znodes at the full size. */
  int fullSize();

  /** Starts new servers and runs the steps, which are the same at every size. */
  void run(int size, ScaleStepMeter meter) throws IOException;
}
