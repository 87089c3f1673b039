package io.castellan.server.console.schemas;

import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;

/** Compares two texts line by line. */
public final class LineDiff {
  /** The size of the table of common subsequences, beyond which all that differs is replaced. */
  private static final long MAX_CELLS = 4_000_000;

  private static final int CONTEXT_LINES = 6;
  private static final int MAX_LINES = 10_000;

  /** What happened to a line. {@code OMITTED} stands for lines that are not shown. */
  public enum Change {
    SAME,
    REMOVED,
    ADDED,
    OMITTED
  }

  /** A line of the result. */
  public record Line(Change change, String text) {}

  private LineDiff() {}

  /** Returns the changed lines with some context, or nothing if the texts have the same lines. */
  static List<Line> of(String before, String after) {
    List<String> a = before.lines().toList();
    List<String> b = after.lines().toList();
    if (a.equals(b)) {
      return List.of();
    }
    int shorter = Math.min(a.size(), b.size());
    int head = 0;
    while (head < shorter && a.get(head).equals(b.get(head))) {
      head++;
    }
    int tail = 0;
    while (head + tail < shorter && a.get(a.size() - 1 - tail).equals(b.get(b.size() - 1 - tail))) {
      tail++;
    }
    List<Line> lines = new ArrayList<>();
    add(lines, Change.SAME, a.subList(0, head));
    compare(a.subList(head, a.size() - tail), b.subList(head, b.size() - tail), lines);
    add(lines, Change.SAME, a.subList(a.size() - tail, a.size()));
    return abridge(lines);
  }

  private static void compare(List<String> a, List<String> b, List<Line> lines) {
    int i = 0;
    int j = 0;
    if ((a.size() + 1L) * (b.size() + 1) <= MAX_CELLS) {
      short[][] common = commonLengths(a, b);
      while (i < a.size() && j < b.size()) {
        if (a.get(i).equals(b.get(j))) {
          lines.add(new Line(Change.SAME, a.get(i++)));
          j++;
        } else if (common[i + 1][j] >= common[i][j + 1]) {
          lines.add(new Line(Change.REMOVED, a.get(i++)));
        } else {
          lines.add(new Line(Change.ADDED, b.get(j++)));
        }
      }
    }
    add(lines, Change.REMOVED, a.subList(i, a.size()));
    add(lines, Change.ADDED, b.subList(j, b.size()));
  }

  /** Returns the length of the longest common subsequence for each pair of starting lines. */
  private static short[][] commonLengths(List<String> a, List<String> b) {
    short[][] common = new short[a.size() + 1][b.size() + 1];
    for (int i = a.size() - 1; i >= 0; i--) {
      for (int j = b.size() - 1; j >= 0; j--) {
        common[i][j] =
            (short)
                (a.get(i).equals(b.get(j))
                    ? common[i + 1][j + 1] + 1
                    : Math.max(common[i + 1][j], common[i][j + 1]));
      }
    }
    return common;
  }

  private static void add(List<Line> lines, Change change, List<String> texts) {
    texts.forEach(text -> lines.add(new Line(change, text)));
  }

  private static List<Line> abridge(List<Line> lines) {
    List<Line> shown = new ArrayList<>();
    int omitted = 0;
    for (int i = 0; i < lines.size(); i++) {
      List<Line> near =
          lines.subList(
              Math.max(0, i - CONTEXT_LINES), Math.min(lines.size(), i + CONTEXT_LINES + 1));
      if (shown.size() >= MAX_LINES || near.stream().allMatch(l -> l.change() == Change.SAME)) {
        omitted++;
      } else {
        addOmission(shown, omitted);
        omitted = 0;
        shown.add(lines.get(i));
      }
    }
    addOmission(shown, omitted);
    return shown;
  }

  private static void addOmission(List<Line> shown, int count) {
    if (count > 0) {
      shown.add(new Line(Change.OMITTED, NumberAndTimeFormatter.count(count, "more line")));
    }
  }
}
