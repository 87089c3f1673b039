package io.castellan.server.ops.health;

import io.castellan.server.config.HostPort;
import io.castellan.server.health.PeerReports;
import io.castellan.server.ops.client.EnsembleMember;
import io.castellan.server.ops.client.EnsembleMember.Role;
import io.castellan.server.ops.client.FourLetterWordClient;
import io.castellan.server.ops.client.FourLetterWordClient.Response;
import io.castellan.server.ops.client.ZooKeeperSession;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Asks the voters of a ZooKeeper ensemble to which of the others they cannot connect. */
final class EnsembleLinkProbe {
  static final String NEEDS_LINK =
      "A Castellan server reports it if link is in its 4lw.commands.whitelist.";

  /** The versions that have the word {@code link}. Others would log it as a malformed request. */
  private static final Pattern HAS_LINK =
      Pattern.compile("^Zookeeper version: [\\d.]+-castellan(?!-0\\.[1-5]\\.)");

  private EnsembleLinkProbe() {}

  /** Returns the reports by the servers' client addresses. */
  static Map<HostPort, PeerReports> fetch(
      ZooKeeperSession session, List<EnsembleMember> members, List<SkippedHealthCheck> skipped) {
    FourLetterWordClient client = session.fourLetterWords();
    List<HostPort> voters =
        members.stream()
            .filter(member -> member.role() == Role.LEADER || member.role() == Role.FOLLOWER)
            .map(EnsembleMember::address)
            .toList();
    List<HostPort> able = new ArrayList<>();
    send(client, "srvr", voters, skipped)
        .forEach((server, srvr) -> {
          if (hasLink(srvr.text())) {
            able.add(server);
          }
        });
    Map<HostPort, PeerReports> reports = new HashMap<>();
    Map<HostPort, Response> links = send(client, "link", able, skipped);
    links.forEach((server, link) -> reports.put(server, PeerReports.parse(link.text())));
    if (voters.size() > Math.max(1, PeerReports.merge(reports.values()).all().size())) {
      boolean isRefused = links.values().stream().anyMatch(Response::isNotWhitelisted);
      List<String> unchecked =
          members.stream()
              .filter(member -> voters.contains(member.address()))
              .filter(member ->
                  reports.getOrDefault(member.address(), PeerReports.NONE).all().isEmpty())
              .map(member -> String.valueOf(member.id() != null ? member.id() : member.address()))
              .toList();
      skipped.add(
          NetworkProblems.uncheckedLinks(
              "ZooKeeper server",
              unchecked,
              isRefused ? NEEDS_LINK : NetworkProblems.NEEDS_REPORTS));
    }
    return reports;
  }

  private static Map<HostPort, Response> send(
      FourLetterWordClient client,
      String word,
      List<HostPort> servers,
      List<SkippedHealthCheck> skipped) {
    Map<HostPort, Response> responses = client.send(word, servers);
    responses.forEach((server, response) -> {
      if (response.failure() != null) {
        skipped.add(
            new SkippedHealthCheck(
                "The links of ZooKeeper server " + server,
                word + " failed: " + response.failure() + ".",
                ClusterProblemKind.LINK_DOWN));
      }
    });
    return responses;
  }

  static boolean hasLink(String srvr) {
    return HAS_LINK.matcher(srvr).find();
  }
}
