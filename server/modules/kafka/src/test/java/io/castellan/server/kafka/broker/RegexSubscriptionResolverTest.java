package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RegexSubscriptionResolverTest {
  private static final String TOO_COSTLY =
      "it exceeds the limits on length, groups, repetitions or case folding";

  private static final int LANE_STACK_BYTES = 512 * 1024;

  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private final Map<String, List<String>> matches = new HashMap<>();
  private long stepNanos;
  private long clockOffsetNanos;

  private RegexSubscriptionResolver resolverFor(String... topics) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    for (String topic : topics) {
      delta.putTopic(new TopicImage(topic, new Uuid(1, topic.hashCode()), List.of()));
    }
    ClusterImage image = ClusterImage.empty("c").apply(delta);
    return new RegexSubscriptionResolver(
        tasks::add, () -> image, (group, result) -> matches.putAll(result), this::nanos);
  }

  /** A clock that advances by {@code stepNanos} on every call, to simulate slow matching. */
  private long nanos() {
    clockOffsetNanos += stepNanos;
    return System.nanoTime() + clockOffsetNanos;
  }

  @Test
  void regexMatchesOnlyFullTopicNamesThatClientMayDescribe() {
    resolverFor("a1", "a2", "ba1", "a-secret")
        .resolve("g", Set.of("a.*", "b"), topic -> !topic.equals("a-secret"));
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }

    assertEquals(Map.of("a.*", List.of("a1", "a2"), "b", List.of()), matches);
  }

  @Test
  void rejectsInvalidAndOversizedRegexes() {
    RegexSubscriptionResolver resolver = resolverFor();
    assertNull(resolver.validationError("orders-(eu|us)-\\d{1,4}"));
    assertEquals("missing closing ]", resolver.validationError("(["));
    assertEquals(TOO_COSTLY, resolver.validationError("(((a{100}){100}){100}){100}"));
    assertEquals(TOO_COSTLY, resolver.validationError("a{99999999999999999999}"));
    assertEquals(TOO_COSTLY, resolver.validationError("a".repeat(40_000)));
  }

  /**
   * A deeply nested regex must not overflow the stack. Lanes have small stacks, and an uncaught
   * error on a lane stops the process.
   */
  @Test
  void rejectsRegexWithDeeplyNestedParentheses() throws InterruptedException {
    RegexSubscriptionResolver resolver = resolverFor();
    List<Boolean> valid = new ArrayList<>();
    Thread lane =
        new Thread(
            null,
            () -> {
              for (int depth : new int[] {100, 200, 16_000}) {
                valid.add(
                    resolver.validationError("(".repeat(depth) + "a" + ")".repeat(depth)) == null);
              }
              valid.add(
                  resolver.validationError("(".repeat(40) + "a{0,249}" + ")".repeat(40)) == null);
              valid.add(resolver.validationError("a{0,900}") == null);
            },
            "lane",
            LANE_STACK_BYTES);
    lane.start();
    lane.join();
    assertEquals(List.of(true, true, false, true, false), valid);
  }

  /**
   * Matching uses one stack frame for each optional element of a regex, such as {@code a?}, so a
   * long regex could overflow the stack.
   */
  @Test
  void matchingDoesNotOverflowSmallStack() throws InterruptedException {
    RegexSubscriptionResolver resolver = resolverFor("a".repeat(249), "orders-7");
    List<String> regexes =
        List.of(
            "a?".repeat(16_000),
            "a" + "a?".repeat(10_000),
            "(a?){249}(a?){60}",
            "((((a?)))){900}",
            "^".repeat(30_000),
            "\\b".repeat(16_000),
            "(?:a|b?|)".repeat(199),
            "b|".repeat(16_000) + "a*",
            IntStream.range(0, 900).mapToObj(i -> "orders-" + i).collect(Collectors.joining("|")));
    List<String> valid = new ArrayList<>();
    AtomicReference<Throwable> thrown = new AtomicReference<>();
    Thread lane =
        new Thread(
            null,
            () -> {
              regexes.stream()
                  .filter(regex -> resolver.validationError(regex) == null)
                  .forEach(valid::add);
              resolver.resolve("g", Set.copyOf(valid), topic -> true);
              while (!tasks.isEmpty()) {
                tasks.remove().run();
              }
            },
            "lane",
            LANE_STACK_BYTES);
    lane.setUncaughtExceptionHandler((thread, error) -> thrown.set(error));
    lane.start();
    lane.join();
    assertNull(thrown.get());
    assertEquals(List.of("orders-7"), matches.get(regexes.get(regexes.size() - 1)));
  }

  /**
   * Other tasks share the executor, so matching many regular expressions against many topics must
   * be split into several short tasks.
   */
  @Test
  void slowRegexMatchingIsSplitAcrossSeveralExecutorTasks() {
    String[] topics = IntStream.range(0, 2_000).mapToObj(i -> "topic-" + i).toArray(String[]::new);
    Set<String> regexes = new HashSet<>();
    for (int i = 0; i < 50; i++) {
      regexes.add("(topic-(a|b|" + i + "|[0-9]{1,20}x){1,20})*" + i);
    }
    resolverFor(topics).resolve("g", regexes, topic -> true);
    int slices = 0;
    for (; !tasks.isEmpty(); slices++) {
      tasks.remove().run();
    }
    assertTrue(slices > 1, "slices: " + slices);
    assertEquals(regexes, matches.keySet());
  }

  /**
   * A regex that was matched against only some of the topics must yield no result. A partial result
   * would make the group revoke the partitions of the remaining topics.
   */
  @Test
  void leavesRemainingRegexesUnresolvedWhenTimeLimitExpires() {
    stepNanos = TimeUnit.MILLISECONDS.toNanos(100);
    String[] topics = IntStream.range(0, 150).mapToObj(i -> "t" + i).toArray(String[]::new);
    resolverFor(topics).resolve("g", List.of("t1", "t.*", "t2"), topic -> true);
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }

    assertEquals(Map.of("t1", List.of("t1")), matches);
  }

  @Test
  void jvmPauseDoesNotCountAgainstRegexMatchingTimeLimit() {
    resolverFor("t1", "t2").resolve("g", List.of("t.*"), topic -> true);
    stepNanos = TimeUnit.SECONDS.toNanos(11);
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }

    assertEquals(Map.of("t.*", List.of("t1", "t2")), matches);
  }

  @Test
  void pathologicalRegexesAreMatchedWithoutExponentialBacktracking() {
    resolverFor("a".repeat(200) + "b").resolve("g", Set.of("(a*)*c", "(a|aa)+$"), topic -> true);
    tasks.remove().run();

    assertEquals(Set.of(List.of()), Set.copyOf(matches.values()));
  }
}
