package io.castellan.server.accident;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What an accident happens to. The static methods list the victims that a row has in a column.
 *
 * @param detail names the volume, the setting or the other end of the link, or is empty
 */
record Victim(List<Machine> machines, String detail, List<Volume> volumes) {
  Machine machine() {
    return machines.get(0);
  }

  String name() {
    return machine().role + (detail.isEmpty() ? "" : "-" + detail);
  }

  static Stream<Victim> eachRole(Site site) {
    return site.victims().stream().map(one -> new Victim(List.of(one), "", List.of()));
  }

  static Stream<Victim> eachRoleInCluster(Site site) {
    return eachRole(site).filter(victim -> site.machines.size() > 1);
  }

  /** Each volume of one machine, and all of them at once. */
  static Stream<Victim> eachVolume(Site site) {
    return volumesOf(site, 1);
  }

  static Stream<Victim> eachSingleVolume(Site site) {
    return eachVolume(site).filter(victim -> victim.volumes.size() == 1);
  }

  static Stream<Victim> eachVolumeWithPeer(Site site) {
    return eachVolume(site).filter(victim -> site.withRole(victim.machine().role).size() > 1);
  }

  /** Each volume of a machine that has several. */
  static Stream<Victim> eachVolumeWithSibling(Site site) {
    return eachSingleVolume(site).filter(victim -> victim.machine().volumes.size() > 1);
  }

  static Stream<Victim> eachVolumeOfTwo(Site site) {
    return volumesOf(site, 2);
  }

  static Stream<Victim> eachVolumeOfThree(Site site) {
    return volumesOf(site, 3);
  }

  static Stream<Victim> eachMistake(Site site) {
    return site.victims().stream()
        .flatMap(one ->
            one.mistakes.keySet().stream().map(name -> new Victim(List.of(one), name, List.of())));
  }

  static Stream<Victim> eachPart(Site site) {
    return site.victims().stream()
        .flatMap(one ->
            one.parts.stream()
                .map(part -> new Victim(List.of(one), part.getFileName().toString(), one.volumes)));
  }

  static Stream<Victim> eachLink(Site site) {
    return site.victims().stream()
        .flatMap(one ->
            site.machines.stream()
                .filter(other -> other.id < one.id)
                .map(other -> new Victim(List.of(one, other), other.toString(), List.of())));
  }

  private static Stream<Victim> volumesOf(Site site, int count) {
    List<Victim> victims = new ArrayList<>();
    for (Machine last : site.victims()) {
      List<Machine> peers = site.withRole(last.role);
      if (peers.size() >= count) {
        List<Machine> hit = peers.subList(peers.size() - count, peers.size());
        List<Volume> all = hit.stream().flatMap(machine -> machine.volumes.stream()).toList();
        victims.add(new Victim(hit, "", all));
        if (last.volumes.size() > 1) {
          all.stream()
              .collect(Collectors.groupingBy(Volume::name, TreeMap::new, Collectors.toList()))
              .forEach((name, volumes) -> victims.add(new Victim(hit, name, volumes)));
        }
      }
    }
    return victims.stream();
  }
}
