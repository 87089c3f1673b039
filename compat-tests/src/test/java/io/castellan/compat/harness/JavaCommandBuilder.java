package io.castellan.compat.harness;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.File;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Builds command lines for Java processes, using the JDK that runs the tests. */
public final class JavaCommandBuilder {
  /** Options that make any JVM cheaper to start. */
  public static final List<String> QUICK_START = quickStart();

  /**
   * JVM options for short-lived or lightly loaded processes, chosen for fast startup and low
   * resource use.
   */
  public static final List<String> LIGHTWEIGHT_OPTIONS =
      Stream.concat(Stream.of("-Xmx512m", "-XX:+UseSerialGC", "-Xshare:auto"), QUICK_START.stream())
          .toList();

  static final String JAVA = Path.of(System.getProperty("java.home"), "bin", "java").toString();

  /** As in the scripts. Netty and the compression libraries would otherwise cause warnings. */
  private static final List<String> NO_WARNINGS =
      List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow");

  private JavaCommandBuilder() {}

  private static List<String> quickStart() {
    List<String> options =
        new ArrayList<>(
            List.of(
                "-XX:TieredStopAtLevel=1",
                // Under a test's light load, a server would spend most of its time in the
                // interpreter. So compile early, and cheaply.
                "-XX:CompileThresholdScaling=0.2",
                "-XX:C1MaxInlineSize=6",
                "-XX:C1MaxInlineLevel=2",
                // Loading classes would otherwise cause full collections.
                "-XX:MetaspaceSize=128m",
                "-XX:+UnlockDiagnosticVMOptions",
                // Mapping a class archive at a random address rewrites every pointer in it.
                "-XX:ArchiveRelocationMode=0",
                "-XX:-BytecodeVerificationRemote"));
    // Maven gives the tests' own JVM this option. If the kernel refuses it, each JVM would warn.
    var vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter("-XX:+UseTransparentHugePages"::equals)
        .filter(option -> vm.getVMOption("UseTransparentHugePages").getValue().equals("true"))
        .forEach(options::add);
    return List.copyOf(options);
  }

  /**
   * Returns {@code java <flags> -cp <classPath> <mainClass> <arguments>}. The entries of a {@code
   * -cp} among the flags come first in the class path.
   */
  public static List<String> command(
      List<String> flags, String classPath, String mainClass, List<String> arguments) {
    int own = flags.indexOf("-cp");
    String entries = own < 0 ? classPath : flags.get(own + 1) + File.pathSeparator + classPath;
    List<String> command = new ArrayList<>();
    command.add(JAVA);
    command.addAll(NO_WARNINGS);
    command.addAll(flags);
    if (flags.containsAll(LIGHTWEIGHT_OPTIONS)) {
      command.addAll(ClassArchives.flags(entries, mainClass, arguments));
    }
    command.add("-cp");
    command.add(entries);
    command.add(mainClass);
    command.addAll(arguments);
    return command;
  }
}
