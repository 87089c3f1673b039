package io.castellan.server.health;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The reports of some nodes. Apache's servers and Castellan 0.5 give none. Only what others observe
 * is held against such a node, because a mixed cluster could otherwise not be restarted.
 */
public record PeerReports(Map<Long, PeerReport> byId) {
  public static final PeerReports NONE = of(List.of());

  public static PeerReports of(Collection<PeerReport> reports) {
    Map<Long, PeerReport> byId = new TreeMap<>();
    reports.forEach(report -> byId.put(report.id(), report));
    return new PeerReports(byId);
  }

  public static PeerReports merge(Collection<PeerReports> parts) {
    return of(parts.stream().flatMap(part -> part.all().stream()).toList());
  }

  public Collection<PeerReport> all() {
    return byId.values();
  }

  public boolean has(long id) {
    return byId.containsKey(id);
  }

  /** Returns a node's report, or one without findings. */
  public PeerReport get(long id) {
    PeerReport report = byId.get(id);
    return report != null ? report : PeerReport.ofVoter(id, Set.of(), "");
  }

  public boolean reachesBroker(long from, long to) {
    return !get(from).unreachableBrokers().contains(to);
  }

  public boolean reachesVoter(long from, long to) {
    return !unreachableVoters(from).contains(to);
  }

  /**
   * Returns the voters to which a node cannot connect. Apache's servers open their quorum port only
   * while they lead, so a refusal there counts only against a server that gives reports.
   */
  public Set<Long> unreachableVoters(long from) {
    PeerReport report = get(from);
    return Stream.concat(
            report.unreachableVoters().stream(), report.refusingVoters().stream().filter(this::has))
        .collect(Collectors.toSet());
  }

  /** Returns a line for each node, with fields that are separated by tabs. */
  public String text() {
    return all().stream()
        .map(report ->
            String.join(
                "\t",
                "id=" + report.id(),
                "connected=" + report.isConnected(),
                "unreachable_brokers=" + join(report.unreachableBrokers()),
                "unreachable_voters=" + join(report.unreachableVoters()),
                "refusing_voters=" + join(report.refusingVoters()),
                "silent_followers=" + join(report.silentFollowers()),
                "min_isr=" + report.minIsr(),
                "fault=" + report.fault().replaceAll("\\s", " ") + "\n"))
        .collect(Collectors.joining());
  }

  /** Reads {@link #text}. It skips the lines and fields that it does not know. */
  public static PeerReports parse(String text) {
    return of(text.lines().flatMap(PeerReports::parseLine).toList());
  }

  private static Stream<PeerReport> parseLine(String line) {
    Map<String, String> fields = new HashMap<>();
    Stream.of(line.split("\t", -1))
        .map(field -> field.split("=", 2))
        .filter(pair -> pair.length == 2)
        .forEach(pair -> fields.put(pair[0], pair[1]));
    String minIsr = fields.getOrDefault("min_isr", "");
    return ids(fields.getOrDefault("id", "")).stream()
        .limit(1)
        .map(id ->
            new PeerReport(
                id,
                !"false".equals(fields.get("connected")),
                ids(fields.getOrDefault("unreachable_brokers", "")),
                ids(fields.getOrDefault("unreachable_voters", "")),
                ids(fields.getOrDefault("refusing_voters", "")),
                ids(fields.getOrDefault("silent_followers", "")),
                fields.getOrDefault("fault", ""),
                minIsr.matches("\\d{1,9}") ? Integer.parseInt(minIsr) : 0));
  }

  private static String join(Set<Long> ids) {
    return ids.stream().sorted().map(String::valueOf).collect(Collectors.joining(","));
  }

  private static Set<Long> ids(String list) {
    return Stream.of(list.split(",", -1))
        .filter(id -> id.matches("\\d{1,18}"))
        .map(Long::valueOf)
        .collect(Collectors.toSet());
  }
}
