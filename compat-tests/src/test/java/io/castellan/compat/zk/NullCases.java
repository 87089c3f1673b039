package io.castellan.compat.zk;

import io.castellan.compat.raw.Body;
import io.castellan.compat.raw.Op;
import io.castellan.compat.raw.Ops;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Null, and for contrast empty, in every string, buffer and vector of every ZooKeeper request. A
 * case is a request followed by the reads that show its effect.
 */
final class NullCases {
  /** The znode that the cases expect to exist, and to be watchable. */
  static final String NODE = "/node";

  private static final List<@Nullable String> NULL_AND_EMPTY = Arrays.asList(null, "");
  private static final List<byte @Nullable []> NULL_AND_EMPTY_DATA =
      Arrays.asList(null, new byte[0]);
  private static final List<String> SCHEMES =
      List.of("world", "auth", "digest", "ip", "sasl", "x509", "ensemble", "super", "unknown");
  private static final Entry OPEN = new Entry(31, "world", "anyone");
  private static final Op LOGIN = Ops.auth("digest", "user:secret");
  private static final int ANY_WATCH = 3;
  private static final long TTL_MS = 3_600_000;

  private final List<List<Op>> cases = new ArrayList<>();
  private int nodeCount;

  private record Entry(int perms, @Nullable String scheme, @Nullable String id) {}

  /** The operations that create a znode, with flags that suit each. */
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

    Op of(@Nullable String path, byte @Nullable [] data, @Nullable List<Entry> acl) {
      Body body = withAcl(new Body().text(path).buffer(data), acl).number(flags);
      return new Op(
          this + " " + path + " data=" + Arrays.toString(data) + " acl=" + acl,
          type,
          this == TTL ? body.longNumber(TTL_MS) : body,
          this == CREATE ? "t" : "tS");
    }
  }

  private NullCases() {}

  /** The cases for requests that a follower forwards to its leader. */
  static List<List<Op>> writes() {
    NullCases table = new NullCases();
    table.writePaths();
    table.data();
    table.acls();
    return table.cases;
  }

  /** The cases for all other requests. */
  static List<List<Op>> others() {
    NullCases table = new NullCases();
    table.readPaths();
    table.setWatches();
    table.authentication();
    table.reconfig();
    for (Create create : Create.values()) {
      table.add(Ops.multi(create.of(table.newPath(), null, null)));
    }
    return table.cases;
  }

  private void writePaths() {
    for (String path : NULL_AND_EMPTY) {
      List<Op> writes = new ArrayList<>();
      for (Create create : Create.values()) {
        writes.add(create.of(path, null, List.of(OPEN)));
      }
      writes.add(Ops.delete(path, -1));
      writes.add(Ops.setData(path, null, -1));
      writes.forEach(this::add);
      writes.add(Ops.check(path, -1));
      for (Op write : writes) {
        String earlier = newPath();
        add(Ops.multi(Ops.create(earlier, ""), write), Ops.read(3, earlier, false));
        add(Ops.multi(Ops.delete("/missing", -1), write));
      }
      add(Ops.setAcl(path, Ops.OPEN, -1));
      add(Ops.create(1, path, null, Ops.OPEN, 99));
      add(Ops.sync(path));
    }
  }

  private void data() {
    for (byte[] data : NULL_AND_EMPTY_DATA) {
      for (Function<Op, Op> wrap : List.<Function<Op, Op>>of(op -> op, op -> Ops.multi(op))) {
        for (Create create : Create.values()) {
          String path = newPath();
          add(
              wrap.apply(create.of(path, data, List.of(OPEN))),
              Ops.read(4, path, false),
              Ops.multiRead(Ops.read(4, path, false)));
        }
        String path = newPath();
        add(
            Ops.create(path, "old"),
            wrap.apply(Ops.setData(path, data, -1)),
            Ops.read(4, path, false));
      }
    }
  }

  private void acls() {
    List<@Nullable List<Entry>> acls = new ArrayList<>();
    acls.add(null);
    acls.add(List.of());
    for (String blank : NULL_AND_EMPTY) {
      SCHEMES.forEach(scheme -> acls.add(List.of(new Entry(31, scheme, blank))));
      acls.add(List.of(new Entry(31, blank, "anyone")));
      acls.add(List.of(new Entry(31, blank, blank)));
      acls.add(List.of(OPEN, new Entry(31, blank, "anyone")));
      acls.add(List.of(OPEN, new Entry(1, blank, "anyone")));
      acls.add(List.of(OPEN, new Entry(31, "auth", blank)));
      acls.add(List.of(new Entry(31, "auth", blank), new Entry(1, "auth", blank)));
      acls.add(List.of(new Entry(31, "auth", blank), new Entry(31, "auth", "")));
      acls.add(List.of(new Entry(31, "auth", ""), new Entry(31, "auth", blank)));
    }
    for (List<Entry> acl : acls) {
      List<Op> ops = new ArrayList<>(List.of(LOGIN));
      for (Create create : Create.values()) {
        String path = newPath();
        ops.addAll(List.of(create.of(path, null, acl), Ops.getAcl(path)));
        if (acl != null) { // an Apache leader never responds to a forwarded multi with a null ACL
          String inMulti = newPath();
          ops.addAll(List.of(Ops.multi(create.of(inMulti, null, acl)), Ops.getAcl(inMulti)));
        }
      }
      String path = newPath();
      ops.add(Ops.create(path, ""));
      ops.add(new Op("setACL " + acl, 7, withAcl(new Body().text(path), acl).number(-1), "S"));
      ops.add(Ops.getAcl(path));
      cases.add(ops);
    }
    add(Create.CREATE.of(newPath(), null, List.of(new Entry(31, "auth", null))));
  }

  private void readPaths() {
    for (String path : NULL_AND_EMPTY) {
      for (int type : new int[] {3, 4, 8, 12}) {
        add(Ops.read(type, path, true), Ops.checkWatches(path, ANY_WATCH));
      }
      for (int type : new int[] {4, 8}) {
        add(Ops.multiRead(Ops.read(4, NODE, false), Ops.read(type, path, false)));
      }
      add(Ops.getAcl(path));
      add(Ops.getAllChildrenNumber(path));
      add(Ops.create(1, "/ephemeral", null, Ops.OPEN, 1), Ops.getEphemerals(path));
      for (int mode = 0; mode <= 1; mode++) {
        for (int kind = 1; kind <= 5; kind++) {
          add(
              Ops.checkWatches(path, kind),
              Ops.addWatch(path, mode),
              Ops.setData(NODE, null, -1),
              Ops.checkWatches(path, kind),
              Ops.removeWatches(path, kind),
              Ops.checkWatches(path, ANY_WATCH));
        }
      }
    }
  }

  private void setWatches() {
    for (int vectorCount : new int[] {3, 5}) {
      for (int target = 0; target < vectorCount; target++) {
        for (boolean nullVector : new boolean[] {true, false}) {
          Body body = new Body().longNumber(Long.MAX_VALUE);
          for (int i = 0; i < vectorCount; i++) {
            if (i != target) {
              body.texts(Collections.singletonList("/missing" + i));
            } else if (nullVector) {
              body.texts(null);
            } else {
              body.number(3).text("/before").text(null).text(NODE);
            }
          }
          String label =
              "setWatches of "
                  + vectorCount
                  + ", null "
                  + (nullVector ? "vector " : "path in vector ")
                  + target;
          add(
              new Op(label, -8, vectorCount == 3 ? 101 : 105, body.bytes(), ""),
              Ops.checkWatches("/before", ANY_WATCH),
              Ops.checkWatches(NODE, ANY_WATCH),
              Ops.checkWatches("/missing1", ANY_WATCH));
        }
      }
    }
  }

  private void authentication() {
    for (String blank : NULL_AND_EMPTY) {
      add(Ops.auth(blank, "user:secret"));
      SCHEMES.forEach(scheme -> add(Ops.auth(scheme, blank), Ops.whoAmI()));
    }
    NULL_AND_EMPTY_DATA.forEach(
        token -> add(new Op("sasl " + Arrays.toString(token), 102, new Body().buffer(token), "b")));
  }

  private void reconfig() {
    for (String blank : NULL_AND_EMPTY) {
      add(Ops.reconfig(blank, blank, blank, -1));
      add(Ops.reconfig(blank, "1", blank, -1));
    }
  }

  private void add(Op... ops) {
    cases.add(List.of(ops));
  }

  private String newPath() {
    return "/n" + nodeCount++;
  }

  private static Body withAcl(Body body, @Nullable List<Entry> acl) {
    body.number(acl == null ? -1 : acl.size());
    if (acl != null) {
      acl.forEach(entry -> body.number(entry.perms()).text(entry.scheme()).text(entry.id()));
    }
    return body;
  }
}
