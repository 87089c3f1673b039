package io.castellan.testing;

import java.util.List;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.launcher.PostDiscoveryFilter;

/** Divides the test classes among machines: {@code -Dcastellan.part=2/6} runs the second sixth. */
public final class PartFilter implements PostDiscoveryFilter {
  private final String part = System.getProperty("castellan.part", "1/1");

  @Override
  public FilterResult apply(TestDescriptor test) {
    List<UniqueId.Segment> path = test.getUniqueId().getSegments();
    return FilterResult.includedIf(path.size() < 2 || includes(part, path.get(1).getValue()));
  }

  static boolean includes(String part, String className) {
    String[] numbers = (part.matches("\\d+/\\d+") ? part : "0/0").split("/", -1);
    int index = Integer.parseInt(numbers[0]);
    int count = Integer.parseInt(numbers[1]);
    if (index < 1 || index > count) {
      throw new IllegalArgumentException("castellan.part must be like 2/6, but is " + part);
    }
    // A test may launch its nested classes.
    return Math.floorMod(className.replaceFirst("\\$.*", "").hashCode(), count) == index - 1;
  }
}
