package io.castellan.compat.bench;

import io.castellan.compat.soak.SoakLauncher;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The command line of {@code bin/castellan bench}.
 *
 * @param phases the phases to run, in the order of their declaration
 * @param runs how often to run them; the median is reported
 * @param loads the loads of the production phase
 * @param servers the brokers that the production and backlog phases measure
 * @param rounds the least rounds of each load in the production phase
 * @param pauseSeconds how long the production phase waits before each broker
 * @param seconds the duration of the soak phase
 * @param seed the seed for the soak phase's faults
 */
record BenchmarkOptions(
    Set<BenchmarkPhase> phases,
    int runs,
    Set<ProductionBenchmarkWorkload> loads,
    Set<BrokerUnderTest> servers,
    int rounds,
    int pauseSeconds,
    int seconds,
    int seed) {
  private static final int MAX_NUMBER = 999_999_999;

  /** The command-line options that apply to only some benchmark phases. */
  private static final Map<String, List<BenchmarkPhase>> PHASE_OPTIONS =
      Map.of(
          "--load",
          List.of(BenchmarkPhase.PRODUCTION),
          "--server",
          List.of(
              BenchmarkPhase.PRODUCTION,
              BenchmarkPhase.BACKLOG,
              BenchmarkPhase.WIDE,
              BenchmarkPhase.AMQP,
              BenchmarkPhase.AMQP_SHAPES,
              BenchmarkPhase.AMQP_CLUSTER,
              BenchmarkPhase.AMQP_CHURN,
              BenchmarkPhase.AMQP_RESTART,
              BenchmarkPhase.AMQP_IDLE,
              BenchmarkPhase.MQTT),
          "--rounds",
          List.of(BenchmarkPhase.PRODUCTION),
          "--pause",
          List.of(BenchmarkPhase.PRODUCTION),
          "--seconds",
          List.of(BenchmarkPhase.SOAK),
          "--seed",
          List.of(BenchmarkPhase.SOAK));

  /**
   * Parses the arguments.
   *
   * @throws IllegalArgumentException with a message for the user, if an argument is invalid
   */
  static BenchmarkOptions parse(List<String> arguments) {
    Set<BenchmarkPhase> phases = EnumSet.noneOf(BenchmarkPhase.class);
    Set<ProductionBenchmarkWorkload> loads = EnumSet.noneOf(ProductionBenchmarkWorkload.class);
    Set<BrokerUnderTest> servers = EnumSet.noneOf(BrokerUnderTest.class);
    int runs = 1;
    int rounds = 6;
    int pauseSeconds = 0;
    int seconds = 3600;
    int seed = 1 + new Random().nextInt(MAX_NUMBER);
    for (Iterator<String> rest = arguments.iterator(); rest.hasNext(); ) {
      String argument = rest.next();
      switch (argument) {
        case "--runs" -> runs = number(argument, rest, 1);
        case "--rounds" -> rounds = number(argument, rest, 1 + ProductionLoadBenchmark.WARM_ROUNDS);
        case "--pause" -> pauseSeconds = number(argument, rest, 0);
        case "--seconds" -> seconds = number(argument, rest, 1);
        case "--seed" -> seed = number(argument, rest, 0);
        case "--load" ->
            loads.add(
                choice(
                    "load",
                    value(argument, rest),
                    ProductionBenchmarkWorkload.values(),
                    BenchmarkOptions::lowerCase));
        case "--server" ->
            servers.add(
                choice(
                    "server",
                    value(argument, rest),
                    BrokerUnderTest.values(),
                    BrokerUnderTest::label));
        default -> {
          if (argument.startsWith("-")) {
            throw new IllegalArgumentException(
                "Unknown option: " + argument + ". Run bin/castellan bench --help for the options");
          }
          phases.add(
              choice("phase", argument, BenchmarkPhase.values(), BenchmarkOptions::lowerCase));
        }
      }
    }
    for (String argument : arguments) {
      List<BenchmarkPhase> required = PHASE_OPTIONS.get(argument);
      if (required != null && required.stream().noneMatch(phases::contains)) {
        throw new IllegalArgumentException(
            argument
                + " applies only to the "
                + required.stream()
                    .map(BenchmarkOptions::lowerCase)
                    .collect(Collectors.joining(" or "))
                + " phase. Add that phase to the command");
      }
    }
    if (phases.contains(BenchmarkPhase.SOAK) && !SoakLauncher.isSupported()) {
      throw new IllegalArgumentException(SoakLauncher.REQUIREMENTS);
    }
    if (phases.isEmpty()) {
      Arrays.stream(BenchmarkPhase.values())
          .filter(BenchmarkPhase::runsByDefault)
          .forEach(phases::add);
    }
    return new BenchmarkOptions(
        phases,
        runs,
        loads.isEmpty() ? EnumSet.allOf(ProductionBenchmarkWorkload.class) : loads,
        servers.isEmpty() ? EnumSet.allOf(BrokerUnderTest.class) : servers,
        rounds,
        pauseSeconds,
        seconds,
        seed);
  }

  private static String value(String option, Iterator<String> rest) {
    if (!rest.hasNext()) {
      throw new IllegalArgumentException(option + " requires a value");
    }
    return rest.next();
  }

  private static int number(String option, Iterator<String> rest, int min) {
    String value = value(option, rest);
    if (!value.matches("[0-9]{1,9}") || Integer.parseInt(value) < min) {
      throw new IllegalArgumentException(
          option + " must be a number from " + min + " to " + MAX_NUMBER + ", but is " + value);
    }
    return Integer.parseInt(value);
  }

  private static <T> T choice(String kind, String value, T[] choices, Function<T, String> name) {
    for (T choice : choices) {
      if (name.apply(choice).equalsIgnoreCase(value)) {
        return choice;
      }
    }
    String names = Arrays.stream(choices).map(name).collect(Collectors.joining(", "));
    throw new IllegalArgumentException(
        "Unknown " + kind + ": " + value + ". The " + kind + "s are " + names);
  }

  static String lowerCase(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
