package io.castellan.compat.zk;

import io.castellan.compat.raw.JuteRequestBytesBuilder;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequestFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Test cases that set each string, buffer and vector field of each ZooKeeper request to null, and
 * then to an empty value for comparison. Each test case consists of one request and the reads that
 * show its effect.
 */
final class ZkNullRequestFieldCases {
  /** The path of the znode that the test cases read and watch. It must exist before they run. */
  static final String NODE = "/node";

  private static final List<@Nullable String> NULL_AND_EMPTY = Arrays.asList(null, "");
  private static final List<byte @Nullable []> NULL_AND_EMPTY_DATA =
      Arrays.asList(null, new byte[0]);
  private static final List<String> SCHEMES =
      List.of("world", "auth", "digest", "ip", "sasl", "x509", "ensemble", "super", "unknown");
  private static final AclEntry OPEN = new AclEntry(31, "world", "anyone");
  private static final RawZkRequest LOGIN = RawZkRequestFactory.auth("digest", "user:secret");
  private static final int ANY_WATCH = 3;
  private static final long TTL_MS = 3_600_000;

  private final List<List<RawZkRequest>> cases = new ArrayList<>();
  private int nodeCount;

  private record AclEntry(int perms, @Nullable String scheme, @Nullable String id) {}

  /** The four opcodes that create a znode, each with create flags that are valid for it. */
  private enum Create {
    CREATE(1, 0),
    CREATE2(15, 0),
    CONTAINER(19, 4),
    TTL(21, 5);

    private final int type;
    private final int flags;

    Create(int type, int flags) {
      this.type = type;
      this.flags = flags;
    }

    RawZkRequest of(@Nullable String path, byte @Nullable [] data, @Nullable List<AclEntry> acl) {
      JuteRequestBytesBuilder body =
          withAcl(new JuteRequestBytesBuilder().writeString(path).writeBuffer(data), acl)
              .writeInt(flags);
      return new RawZkRequest(
          this + " " + path + " data=" + Arrays.toString(data) + " acl=" + acl,
          type,
          this == TTL ? body.writeLong(TTL_MS) : body,
          this == CREATE ? "t" : "tS");
    }
  }

  private ZkNullRequestFieldCases() {}

  /**
   * Returns the null-field test cases for write requests, which a follower forwards to its leader.
   */
  static List<List<RawZkRequest>> writes() {
    ZkNullRequestFieldCases table = new ZkNullRequestFieldCases();
    table.writePaths();
    table.data();
    table.acls();
    return table.cases;
  }

  /**
   * Returns the null-field test cases that {@link #writes} does not cover, such as reads, watches
   * and authentication.
   */
  static List<List<RawZkRequest>> others() {
    ZkNullRequestFieldCases table = new ZkNullRequestFieldCases();
    table.readPaths();
    table.setWatches();
    table.authentication();
    table.reconfig();
    for (Create create : Create.values()) {
      table.add(RawZkRequestFactory.multi(create.of(table.newPath(), null, null)));
    }
    return table.cases;
  }

  private void writePaths() {
    for (String path : NULL_AND_EMPTY) {
      List<RawZkRequest> writes = new ArrayList<>();
      for (Create create : Create.values()) {
        writes.add(create.of(path, null, List.of(OPEN)));
      }
      writes.add(RawZkRequestFactory.delete(path, -1));
      writes.add(RawZkRequestFactory.setData(path, null, -1));
      writes.forEach(this::add);
      writes.add(RawZkRequestFactory.check(path, -1));
      for (RawZkRequest write : writes) {
        String earlier = newPath();
        add(
            RawZkRequestFactory.multi(RawZkRequestFactory.create(earlier, ""), write),
            RawZkRequestFactory.read(3, earlier, false));
        add(RawZkRequestFactory.multi(RawZkRequestFactory.delete("/missing", -1), write));
      }
      add(RawZkRequestFactory.setAcl(path, RawZkRequestFactory.OPEN, -1));
      add(RawZkRequestFactory.create(1, path, null, RawZkRequestFactory.OPEN, 99));
      add(RawZkRequestFactory.sync(path));
    }
  }

  private void data() {
    for (byte[] data : NULL_AND_EMPTY_DATA) {
      for (Function<RawZkRequest, RawZkRequest> wrap :
          List.<Function<RawZkRequest, RawZkRequest>>of(
              op -> op, op -> RawZkRequestFactory.multi(op))) {
        for (Create create : Create.values()) {
          String path = newPath();
          add(
              wrap.apply(create.of(path, data, List.of(OPEN))),
              RawZkRequestFactory.read(4, path, false),
              RawZkRequestFactory.multiRead(RawZkRequestFactory.read(4, path, false)));
        }
        String path = newPath();
        add(
            RawZkRequestFactory.create(path, "old"),
            wrap.apply(RawZkRequestFactory.setData(path, data, -1)),
            RawZkRequestFactory.read(4, path, false));
      }
    }
  }

  private void acls() {
    List<@Nullable List<AclEntry>> acls = new ArrayList<>();
    acls.add(null);
    acls.add(List.of());
    for (String blank : NULL_AND_EMPTY) {
      SCHEMES.forEach(scheme -> acls.add(List.of(new AclEntry(31, scheme, blank))));
      acls.add(List.of(new AclEntry(31, blank, "anyone")));
      acls.add(List.of(new AclEntry(31, blank, blank)));
      acls.add(List.of(OPEN, new AclEntry(31, blank, "anyone")));
      acls.add(List.of(OPEN, new AclEntry(1, blank, "anyone")));
      acls.add(List.of(OPEN, new AclEntry(31, "auth", blank)));
      acls.add(List.of(new AclEntry(31, "auth", blank), new AclEntry(1, "auth", blank)));
      acls.add(List.of(new AclEntry(31, "auth", blank), new AclEntry(31, "auth", "")));
      acls.add(List.of(new AclEntry(31, "auth", ""), new AclEntry(31, "auth", blank)));
    }
    for (List<AclEntry> acl : acls) {
      List<RawZkRequest> ops = new ArrayList<>(List.of(LOGIN));
      for (Create create : Create.values()) {
        String path = newPath();
        ops.addAll(List.of(create.of(path, null, acl), RawZkRequestFactory.getAcl(path)));
        if (acl != null) {
          // a null ACL is not tested inside a multi, because an Apache leader never responds when a
          // follower forwards such a multi
          String inMulti = newPath();
          ops.addAll(
              List.of(
                  RawZkRequestFactory.multi(create.of(inMulti, null, acl)),
                  RawZkRequestFactory.getAcl(inMulti)));
        }
      }
      String path = newPath();
      ops.add(RawZkRequestFactory.create(path, ""));
      ops.add(
          new RawZkRequest(
              "setACL " + acl,
              7,
              withAcl(new JuteRequestBytesBuilder().writeString(path), acl).writeInt(-1),
              "S"));
      ops.add(RawZkRequestFactory.getAcl(path));
      cases.add(ops);
    }
    add(Create.CREATE.of(newPath(), null, List.of(new AclEntry(31, "auth", null))));
  }

  private void readPaths() {
    for (String path : NULL_AND_EMPTY) {
      for (int type : new int[] {3, 4, 8, 12}) {
        add(
            RawZkRequestFactory.read(type, path, true),
            RawZkRequestFactory.checkWatches(path, ANY_WATCH));
      }
      for (int type : new int[] {4, 8}) {
        add(
            RawZkRequestFactory.multiRead(
                RawZkRequestFactory.read(4, NODE, false),
                RawZkRequestFactory.read(type, path, false)));
      }
      add(RawZkRequestFactory.getAcl(path));
      add(RawZkRequestFactory.getAllChildrenNumber(path));
      add(
          RawZkRequestFactory.create(1, "/ephemeral", null, RawZkRequestFactory.OPEN, 1),
          RawZkRequestFactory.getEphemerals(path));
      for (int mode = 0; mode <= 1; mode++) {
        for (int kind = 1; kind <= 5; kind++) {
          add(
              RawZkRequestFactory.checkWatches(path, kind),
              RawZkRequestFactory.addWatch(path, mode),
              RawZkRequestFactory.setData(NODE, null, -1),
              RawZkRequestFactory.checkWatches(path, kind),
              RawZkRequestFactory.removeWatches(path, kind),
              RawZkRequestFactory.checkWatches(path, ANY_WATCH));
        }
      }
    }
  }

  private void setWatches() {
    for (int vectorCount : new int[] {3, 5}) {
      for (int target = 0; target < vectorCount; target++) {
        for (boolean nullVector : new boolean[] {true, false}) {
          JuteRequestBytesBuilder body = new JuteRequestBytesBuilder().writeLong(Long.MAX_VALUE);
          for (int i = 0; i < vectorCount; i++) {
            if (i != target) {
              body.writeStrings(Collections.singletonList("/missing" + i));
            } else if (nullVector) {
              body.writeStrings(null);
            } else {
              body.writeInt(3).writeString("/before").writeString(null).writeString(NODE);
            }
          }
          String label =
              "setWatches of "
                  + vectorCount
                  + ", null "
                  + (nullVector ? "vector " : "path in vector ")
                  + target;
          add(
              new RawZkRequest(label, -8, vectorCount == 3 ? 101 : 105, body.bytes(), ""),
              RawZkRequestFactory.checkWatches("/before", ANY_WATCH),
              RawZkRequestFactory.checkWatches(NODE, ANY_WATCH),
              RawZkRequestFactory.checkWatches("/missing1", ANY_WATCH));
        }
      }
    }
  }

  private void authentication() {
    for (String blank : NULL_AND_EMPTY) {
      add(RawZkRequestFactory.auth(blank, "user:secret"));
      SCHEMES.forEach(
          scheme -> add(RawZkRequestFactory.auth(scheme, blank), RawZkRequestFactory.whoAmI()));
    }
    NULL_AND_EMPTY_DATA.forEach(token ->
        add(
            new RawZkRequest(
                "sasl " + Arrays.toString(token),
                102,
                new JuteRequestBytesBuilder().writeBuffer(token),
                "b")));
  }

  private void reconfig() {
    for (String blank : NULL_AND_EMPTY) {
      add(RawZkRequestFactory.reconfig(blank, blank, blank, -1));
      add(RawZkRequestFactory.reconfig(blank, "1", blank, -1));
    }
  }

  private void add(RawZkRequest... ops) {
    cases.add(List.of(ops));
  }

  private String newPath() {
    return "/n" + nodeCount++;
  }

  private static JuteRequestBytesBuilder withAcl(
      JuteRequestBytesBuilder body, @Nullable List<AclEntry> acl) {
    body.writeInt(acl == null ? -1 : acl.size());
    if (acl != null) {
      acl.forEach(entry ->
          body.writeInt(entry.perms()).writeString(entry.scheme()).writeString(entry.id()));
    }
    return body;
  }
}
