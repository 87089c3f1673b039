package io.castellan.compat.distribution;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the commands of a page of the guide. docs/develop/contributing.md describes the comments
 * that a page has for this.
 */
final class GuidePage {
  /**
   * Commands to type.
   *
   * @param line where they are in the page
   * @param output what the page shows, or null if it shows nothing
   * @param repeat whether the page tells the reader to wait for this result
   */
  record Step(
      int line, int machine, String commands, @Nullable String output, int exit, boolean repeat) {
    /** Compares without regard to white space. An ellipsis stands for any text. */
    boolean shows(String actual) {
      if (output == null) {
        return true;
      }
      String pattern =
          Arrays.stream(collapse(output).split(" ?… ?", -1))
              .map(Pattern::quote)
              .collect(Collectors.joining(".*"));
      boolean showsCluster = output.contains("castellan: using ");
      return collapse(showsCluster ? actual : actual.replaceAll("(?m)^castellan: using .*", ""))
          .matches(pattern);
    }

    private static String collapse(String text) {
      return text.replaceAll("\\s+", " ").strip();
    }
  }

  private static final Pattern COMMENT = Pattern.compile("<!-- ([a-z ]+)(?:: (.+))? -->");
  private static final Set<String> SHELLS = Set.of("sh", "zsh", "console");

  private final List<Step> steps = new ArrayList<>();
  private final Iterator<String> lines;
  private int line;
  private List<Integer> machines = List.of(1);
  private boolean skipRest;

  // What the comments have said about the next block
  private boolean skip;
  private @Nullable String file;
  private int exit;
  private boolean repeat;

  private GuidePage(String text) {
    lines = text.lines().iterator();
  }

  static List<Step> steps(String text) {
    GuidePage page = new GuidePage(text);
    while (page.lines.hasNext()) {
      page.read(page.next());
    }
    return page.steps;
  }

  private String next() {
    line++;
    return lines.next();
  }

  private void read(String text) {
    if (text.strip().startsWith("<!--")) {
      readComment(text.strip());
    } else if (text.strip().startsWith("```")) {
      int first = line + 1;
      StringBuilder body = new StringBuilder();
      for (String inner = next(); !inner.strip().equals("```"); inner = next()) {
        body.append(inner.substring(Math.min(text.indexOf('`'), inner.length()))).append('\n');
      }
      if (!skip && !skipRest) {
        addBlock(first, text.strip().substring(3), body.toString());
      }
      skip = false;
      file = null;
      exit = 0;
      repeat = false;
    }
  }

  private void readComment(String text) {
    Matcher comment = COMMENT.matcher(text);
    if (!comment.matches() || comment.group(1).equals("repeat") != (comment.group(2) == null)) {
      throw new IllegalArgumentException("Malformed comment in line " + line + ": " + text);
    }
    String value = comment.group(2);
    switch (comment.group(1)) {
      case "not run" -> skip = true;
      case "not run below" -> skipRest = true;
      case "on" -> machines = Arrays.stream(value.split(" ")).map(Integer::valueOf).toList();
      case "run" -> add(line, value, null, 0, false);
      case "append to" -> file = value;
      case "exit" -> exit = Integer.parseInt(value);
      case "repeat" -> repeat = true;
      default -> throw new IllegalArgumentException("Unknown comment in line " + line);
    }
  }

  private void addBlock(int first, String language, String body) {
    if (file != null) {
      add(first, "cat >>" + file + " <<'END'\n" + body + "END", null, 0, false);
    } else if (language.equals("console")) {
      int at = first;
      for (String part : body.split("(?m)^(?=\\$ )", -1)) {
        String[] commandAndOutput = part.substring(2).split("(?<!\\\\)\n", 2);
        boolean last = at + part.lines().count() == line;
        add(at, commandAndOutput[0], commandAndOutput[1], last ? exit : 0, last && repeat);
        at += (int) part.lines().count();
      }
    } else if (SHELLS.contains(language)) {
      add(first, body, null, exit, repeat);
    }
  }

  private void add(int at, String commands, @Nullable String output, int status, boolean again) {
    for (int machine : machines) {
      steps.add(new Step(at, machine, commands, output, status, again));
    }
  }
}
