package io.castellan.compat.soak;

import io.castellan.testing.pubsub.PubSubLaw;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/** Checks one part of {@link PubSubLaw} with one history after another, each with new clients. */
final class PubSubWorkload extends SoakClientWorkload {
  private static final int PAUSE_MS = 100;

  private final PubSubLaw law;
  private final Random seeds;

  PubSubWorkload(PubSubLaw law, long seed) {
    super(law.name().toLowerCase(Locale.ROOT).replace('_', '-'));
    this.law = law;
    seeds = new Random(seed);
  }

  @Override
  void run() {
    var target = new PubSubLaw.Target(addresses(1883), addresses(61613), true, PAUSE_MS);
    while (!isStopping()) {
      law.check(target, seeds.nextLong(Long.MAX_VALUE));
      countCompleted();
    }
  }

  private static List<InetSocketAddress> addresses(int port) {
    return SoakCluster.NODE_IDS.stream()
        .map(id -> new InetSocketAddress(SoakCluster.address(id), port))
        .toList();
  }
}
