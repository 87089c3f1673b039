package io.castellan.server.amqpnode;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.config.ZkDynamicConfigFile;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The config of the {@link AmqpEnsemble}'s server. Only its voters are stored, in ZooKeeper's
 * dynamic config files, which the server rewrites on a reconfig.
 */
final class EnsembleFiles {
  private static final String ZOO_CFG = "zoo.cfg";
  private static final String DYNAMIC = ZOO_CFG + ".dynamic.";

  private EnsembleFiles() {}

  /** Returns the line of a server whose protocols share the cluster port. */
  static ServerLine line(long serverId, HostPort address) {
    return new ServerLine(
        serverId, List.of(new ServerLine.Address(address.host(), address.port(), 0)), false, null);
  }

  static Membership membership(long version, List<ServerLine> servers) {
    Map<String, String> entries = new HashMap<>();
    servers.forEach(server -> entries.put("server." + server.id(), server.text()));
    return Membership.of(entries).at(version);
  }

  /** Stores the voters with which the server starts next. */
  static void write(Path directory, Membership voters) {
    Path zooCfg = directory.resolve(ZOO_CFG);
    new CheckpointFile(ZkDynamicConfigFile.pathForVersion(zooCfg, voters.version()))
        .write(voters.fileText(false));
    DurableFileOps.delete(ZkDynamicConfigFile.nextPath(zooCfg));
  }

  /** Returns the stored voters, and those of a reconfig that may not have been committed. */
  static ZkDynamicConfigFile.Contents read(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new IOException(directory + " is missing. " + RabbitWording.RESTORE_OR_REJOIN);
    }
    Path newest;
    try (Stream<Path> files = Files.list(directory)) {
      newest =
          files
              .filter(file -> version(file) >= 0)
              .max(Comparator.comparingLong(EnsembleFiles::version))
              .orElseThrow(() ->
                  new IOException(
                      directory
                          + " has no "
                          + DYNAMIC
                          + "* file. "
                          + RabbitWording.RESTORE_OR_REJOIN));
    }
    // The pointer is an absolute path, and the directory may have been moved.
    Path zooCfg = directory.resolve(ZOO_CFG);
    byte[] pointer = ZkDynamicConfigFile.pointTo(newest.normalize(), new byte[0], false);
    if (!Files.exists(zooCfg) || !Arrays.equals(pointer, Files.readAllBytes(zooCfg))) {
      new CheckpointFile(zooCfg).write(ByteBuffer.wrap(pointer));
    }
    return ZkDynamicConfigFile.load(zooCfg);
  }

  private static long version(Path file) {
    String name = file.getFileName().toString();
    String suffix = name.startsWith(DYNAMIC) ? name.substring(DYNAMIC.length()) : "";
    return suffix.matches("[0-9a-f]{1,15}") ? Long.parseLong(suffix, 16) : -1;
  }

  /** Returns the server's whole config. */
  static ZooCfg load(Path directory, ServerLine own) throws IOException {
    ZkDynamicConfigFile.Contents stored = read(directory);
    Membership voters = stored.membership();
    ServerLine known = voters.find(own.id());
    if (known == null) {
      // The node is joining, or has been forgotten. Without a version this config yields to the
      // first one that a voter sends, and the server then follows without a vote.
      List<ServerLine> servers = new ArrayList<>(voters.servers());
      servers.add(own);
      voters = membership(0, servers);
    } else if (voters.servers().size() == 1) {
      voters = membership(voters.version(), List.of(own));
    } else if (known.addresses().get(0).quorumPort() != own.addresses().get(0).quorumPort()) {
      throw new ConfigException(
          "The cluster port is %s, but the other nodes know this one by port %2$s. Set RABBITMQ_DIST_PORT=%2$s"
              .formatted(
                  own.addresses().get(0).quorumPort(), known.addresses().get(0).quorumPort()));
    }
    Path zooCfg = directory.resolve(ZOO_CFG);
    Map<String, String> entries = new HashMap<>();
    entries.put("dataDir", directory.toString());
    entries.put("dynamicConfigFile", zooCfg.toString());
    entries.put("clientPort", "0");
    // Five seconds of silence outlast a long pause of a busy machine.
    entries.put("tickTime", "500");
    entries.put("syncLimit", "10");
    entries.put("initLimit", "20");
    entries.put("standaloneEnabled", "false");
    entries.put("reconfigEnabled", "true");
    // Only this process can open a session.
    entries.put("skipACL", "yes");
    // A small tree needs no preallocation of 64 MiB.
    entries.put("preAllocSize", "1024");
    entries.put("autopurge.purgeInterval", "1");
    entries.put("admin.enableServer", "false");
    return ZooCfg.of(entries, zooCfg, voters, stored.proposed(), own.id());
  }
}
