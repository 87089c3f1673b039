package io.castellan.server.kafka.raft.core;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.schema.WireReader;
import io.castellan.kafka.protocol.schema.WireWriter;
import io.castellan.server.config.HostPort;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Converts between control records and their keys and values. */
final class ControlCodec {
  private ControlCodec() {}

  static byte[] key(Control control) {
    int type =
        control instanceof Control.LeaderChange
            ? 2
            : control instanceof Control.SnapshotHeader
                ? 3
                : control instanceof Control.SnapshotFooter
                    ? 4
                    : control instanceof Control.KraftVersion ? 5 : 6;
    return new byte[] {0, 0, 0, (byte) type};
  }

  static byte[] value(Control control) {
    WireWriter out = new WireWriter(Unpooled.buffer());
    out.writeShort((short) 0);
    if (control instanceof Control.LeaderChange change) {
      out.writeInt(change.leaderId());
      for (List<Integer> ids : List.of(change.voters(), change.grantingVoters())) {
        out.writeCompactArrayLength(ids.size());
        for (int id : ids) {
          out.writeInt(id);
          out.writeUnsignedVarint(0);
        }
      }
    } else if (control instanceof Control.SnapshotHeader header) {
      out.writeLong(header.lastTimestampMs());
    } else if (control instanceof Control.KraftVersion version) {
      out.writeShort((short) version.version());
    } else if (control instanceof Control.Voters voters) {
      out.writeCompactArrayLength(voters.voters().size());
      for (Voter voter : voters.voters().voters()) {
        out.writeInt(voter.id());
        out.writeUuid(voter.key().directoryId());
        out.writeCompactArrayLength(voter.endpoints().size());
        voter
            .endpoints()
            .forEach(
                (name, address) -> {
                  out.writeCompactString(name);
                  out.writeCompactString(address.host());
                  out.writeUnsignedShort(address.port());
                  out.writeUnsignedVarint(0);
                });
        out.writeShort((short) voter.minKraftVersion());
        out.writeShort((short) voter.maxKraftVersion());
        out.writeUnsignedVarint(0);
        out.writeUnsignedVarint(0);
      }
    }
    out.writeUnsignedVarint(0);
    return ByteBufUtil.getBytes(out.buffer());
  }

  static Control decode(ByteBuf key, ByteBuf value) {
    WireReader in = new WireReader(value);
    in.readShort();
    int type = key.getShort(key.readerIndex() + 2);
    return switch (type) {
      case 2 -> new Control.LeaderChange(in.readInt(), List.of(), List.of());
      case 3 -> new Control.SnapshotHeader(in.readLong());
      case 4 -> new Control.SnapshotFooter();
      case 5 -> new Control.KraftVersion(in.readShort());
      case 6 -> {
        List<Voter> voters = new ArrayList<>();
        for (int i = in.readCompactArrayLength(1); i > 0; i--) {
          ReplicaKey replica = new ReplicaKey(in.readInt(), in.readUuid());
          Map<String, HostPort> endpoints = new LinkedHashMap<>();
          for (int j = in.readCompactArrayLength(1); j > 0; j--) {
            endpoints.put(
                Objects.requireNonNull(in.readCompactString()),
                new HostPort(
                    Objects.requireNonNull(in.readCompactString()), in.readUnsignedShort()));
            in.skip(1);
          }
          voters.add(new Voter(replica, endpoints, in.readShort(), in.readShort()));
          in.skip(2);
        }
        yield new Control.Voters(new VoterSet(voters));
      }
      default -> throw new DecodeException("Unknown control record type " + type);
    };
  }
}
