package io.castellan.compat.zk;

import io.castellan.compat.raw.JuteRequestBytesBuilder;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequestFactory;
import java.util.ArrayList;
import java.util.List;

/**
 * Generates test requests for every ZooKeeper operation, with every combination of valid and
 * invalid paths, ACLs, versions, flags and data. It also generates the requests that create the
 * znodes that the test requests use.
 */
final class ZkRequestTestCases {
  /** The ACL of a user that no test authenticates as. */
  private static final String BOB_ACL = "digest:bob:NE+QuiVKmhUKqx9wOWKnJUGVLIA=:31";

  private static final byte[] SMALL = RawZkRequestFactory.utf8("x");
  private static final byte[] BIG =
      RawZkRequestFactory.utf8("0123456789012345678901234567890123456789");

  private ZkRequestTestCases() {}

  /** Returns the requests that build the initial tree. */
  static List<RawZkRequest> tree() {
    List<RawZkRequest> ops = new ArrayList<>();
    ops.add(RawZkRequestFactory.auth("digest", "me:secret"));
    ops.add(RawZkRequestFactory.create("/t", ""));
    ops.add(RawZkRequestFactory.create("/t/p", "p"));
    ops.add(RawZkRequestFactory.create("/t/p/there", "v0"));
    ops.add(RawZkRequestFactory.setData("/t/p/there", RawZkRequestFactory.utf8("v1"), 0));
    ops.add(RawZkRequestFactory.create(1, "/t/eph", SMALL, RawZkRequestFactory.OPEN, 1));
    for (String name : List.of("bobs", "r", "w", "c", "d", "a")) {
      ops.add(RawZkRequestFactory.create("/t/" + name, name));
      ops.add(RawZkRequestFactory.create("/t/" + name + "/below", name));
    }
    ops.add(RawZkRequestFactory.setAcl("/t/bobs", List.of(BOB_ACL), -1));
    ops.add(RawZkRequestFactory.setAcl("/t/r", List.of("world:anyone:1"), -1));
    ops.add(RawZkRequestFactory.setAcl("/t/w", List.of("world:anyone:2"), -1));
    ops.add(RawZkRequestFactory.setAcl("/t/c", List.of("world:anyone:4"), -1));
    ops.add(RawZkRequestFactory.setAcl("/t/d", List.of("world:anyone:8"), -1));
    ops.add(RawZkRequestFactory.setAcl("/t/a", List.of("world:anyone:16", BOB_ACL), 0));
    ops.add(RawZkRequestFactory.create(19, "/t/container", SMALL, RawZkRequestFactory.OPEN, 4));
    ops.add(RawZkRequestFactory.createTtl("/t/ttl", RawZkRequestFactory.OPEN, 5, 3_600_000));
    return ops;
  }

  /**
   * Returns requests that set and exceed quotas. They must be sent one at a time: an Apache leader
   * checks quotas against applied state only, so results for pipelined requests are
   * nondeterministic.
   */
  static List<RawZkRequest> quotas() {
    List<RawZkRequest> ops = new ArrayList<>();
    ops.add(RawZkRequestFactory.create("/zookeeper/quota/t", ""));
    for (String text :
        List.of(
            "count=-1,bytes=-1=;byteHardLimit=20;countHardLimit=4",
            "count=3,bytes=8",
            "count=2,bytes=2=;byteHardLimit=8;countHardLimit=3",
            "count=-1,bytes=-1=;byteHardLimit=0",
            "count=-1,bytes=-1",
            "bytes=3,count=1",
            "")) {
      String path = "/t/q" + ops.size();
      ops.add(RawZkRequestFactory.create(path, ""));
      ops.add(RawZkRequestFactory.create(path + "/first", "1"));
      ops.add(RawZkRequestFactory.create("/zookeeper/quota" + path, ""));
      ops.add(RawZkRequestFactory.create("/zookeeper/quota" + path + "/zookeeper_limits", text));
      ops.add(
          RawZkRequestFactory.create(
              "/zookeeper/quota" + path + "/zookeeper_stats", "count=7,bytes=7"));
      ops.addAll(beyondQuota(path));
      ops.add(RawZkRequestFactory.delete("/zookeeper/quota" + path + "/zookeeper_limits", -1));
      ops.add(RawZkRequestFactory.create(path + "/after", "quota"));
      ops.add(RawZkRequestFactory.read(4, "/zookeeper/quota" + path + "/zookeeper_stats", false));
      ops.add(RawZkRequestFactory.delete("/zookeeper/quota" + path + "/zookeeper_stats", -1));
      ops.add(RawZkRequestFactory.create("/zookeeper/quota" + path + "/zookeeper_limits", text));
      ops.add(RawZkRequestFactory.create(path + "/unwatched", "quota without stats"));
    }
    return ops;
  }

  private static List<RawZkRequest> beyondQuota(String path) {
    List<RawZkRequest> ops = new ArrayList<>();
    List<RawZkRequest> writes = new ArrayList<>();
    writes.add(RawZkRequestFactory.setData(path, SMALL, -1));
    writes.add(RawZkRequestFactory.create(path + "/second", "12"));
    writes.add(RawZkRequestFactory.create(path + "/second/below", "123"));
    writes.add(
        RawZkRequestFactory.setData(path + "/first", RawZkRequestFactory.utf8("12345678"), -1));
    writes.add(RawZkRequestFactory.create(path + "/third", ""));
    writes.add(RawZkRequestFactory.setData(path + "/first", BIG, 77));
    writes.add(RawZkRequestFactory.setData(path + "/first", BIG, -1));
    writes.add(
        RawZkRequestFactory.setData(path + "/first", RawZkRequestFactory.utf8("1234567"), -1));
    writes.add(RawZkRequestFactory.create(1, path + "/fourth-", BIG, RawZkRequestFactory.OPEN, 2));
    writes.add(
        RawZkRequestFactory.create(15, path + "/fourth-", SMALL, RawZkRequestFactory.OPEN, 3));
    writes.add(RawZkRequestFactory.create(1, path + "/bad", BIG, List.of(), 0));
    writes.add(RawZkRequestFactory.create(1, path + "/first", BIG, RawZkRequestFactory.OPEN, 0));
    writes.add(RawZkRequestFactory.setAcl(path, RawZkRequestFactory.OPEN, -1));
    writes.add(
        RawZkRequestFactory.multi(
            RawZkRequestFactory.check(path, -1),
            RawZkRequestFactory.create(path + "/fifth", "12345678901234567890")));
    writes.add(RawZkRequestFactory.delete(path + "/second/below", -1));
    writes.add(RawZkRequestFactory.setData(path + "/first", null, -1));
    for (RawZkRequest write : writes) {
      ops.add(write);
      ops.add(RawZkRequestFactory.read(4, "/zookeeper/quota" + path + "/zookeeper_stats", false));
    }
    return ops;
  }

  private static List<String> paths() {
    List<String> paths = new ArrayList<>(illegalPaths());
    paths.addAll(
        List.of(
            "/",
            "/t/p",
            "/t/p/there",
            "/t/p/new",
            "/t/missing",
            "/t/missing/child",
            "/t/eph",
            "/t/eph/child",
            "/t/bobs",
            "/t/bobs/below",
            "/t/bobs/new",
            "/t/bobs/\u0001",
            "/t/r/below",
            "/t/r",
            "/t/w",
            "/t/c/new",
            "/t/c/below",
            "/t/c",
            "/t/d/below",
            "/t/d",
            "/t/a",
            "/t/a/below",
            "/t/container",
            "/t/container/child",
            "/t/ttl",
            "/t/ttl/child",
            "/zookeeper",
            "/zookeeper/quota",
            "/zookeeper/config",
            "/zookeeper/config/x",
            "/zookeeper/new"));
    return paths;
  }

  private static List<String> illegalPaths() {
    return List.of(
        "",
        "x",
        "no/slash",
        "//",
        "/t/p/",
        "/t//p",
        "/t/p/.",
        "/t/./x",
        "/t/p/..",
        "/t/p/...",
        "/t/p/a\0b",
        "/t/p/\u0001",
        "/t/p/\u001f",
        "/t/p/ ",
        "/t/p/\u007f",
        "/t/p/\u009f",
        "/t/p/\u00a0",
        "/t/p/\ud7ff",
        "/t/p/\ue000",
        "/t/p/\uf8ff",
        "/t/p/\uf900",
        "/t/p/\uffef",
        "/t/p/\ufff0",
        "/t/p/\uffff",
        "/t/p/\ud83d\ude00");
  }

  private static List<List<String>> acls() {
    List<List<String>> acls = new ArrayList<>();
    acls.add(List.of());
    acls.add(RawZkRequestFactory.OPEN);
    acls.add(List.of("world:anyone:31", "world:anyone:31", "auth::31", "ip:127.0.0.1:1"));
    acls.add(List.of("auth:ignored:31"));
    acls.add(List.of("nonsense:anyone:31"));
    acls.add(List.of("world:everyone:31"));
    acls.add(List.of("digest:no-colon:31"));
    acls.add(List.of("ip:not-an-address:31"));
    acls.add(List.of("world:anyone:0"));
    acls.add(List.of("world:anyone:-1"));
    return acls;
  }

  /**
   * Returns the requests to test for the given opcode, which is create, create2 or createContainer.
   */
  static List<RawZkRequest> creates(int type) {
    List<RawZkRequest> ops = new ArrayList<>();
    for (String path : paths()) {
      for (int flags : new int[] {5, 6, 7, -1}) {
        ops.add(RawZkRequestFactory.create(type, path, SMALL, RawZkRequestFactory.OPEN, flags));
      }
      ops.add(RawZkRequestFactory.create(type, path, SMALL, null, 0));
      ops.add(RawZkRequestFactory.create(type, path, BIG, List.of(), 7));
    }
    ops.addAll(creationsInMulti(type));
    return ops;
  }

  /**
   * Returns the test requests for a create opcode, limited to those that may also be sent inside a
   * multi.
   */
  static List<RawZkRequest> creationsInMulti(int type) {
    List<RawZkRequest> ops = new ArrayList<>();
    for (String path : paths()) {
      for (int flags = 0; flags <= 4; flags++) {
        ops.add(RawZkRequestFactory.create(type, path, SMALL, RawZkRequestFactory.OPEN, flags));
      }
      for (List<String> acl : acls()) {
        ops.add(RawZkRequestFactory.create(type, path, SMALL, acl, 0));
      }
      ops.add(RawZkRequestFactory.create(type, path, BIG, RawZkRequestFactory.OPEN, 0));
      ops.add(RawZkRequestFactory.create(type, path, null, RawZkRequestFactory.OPEN, 2));
      ops.add(RawZkRequestFactory.create(type, path, BIG, List.of(), 0));
    }
    return ops;
  }

  static List<RawZkRequest> createTtls() {
    List<RawZkRequest> ops = new ArrayList<>();
    for (String path : paths()) {
      for (int flags : new int[] {0, 1, 2, 3, 4, 5, 6, 7}) {
        ops.add(RawZkRequestFactory.createTtl(path, RawZkRequestFactory.OPEN, flags, 1000));
      }
      for (long ttl : new long[] {-1, 0, 1, (1L << 40) - 1, 1L << 40, Long.MAX_VALUE}) {
        ops.add(RawZkRequestFactory.createTtl(path, RawZkRequestFactory.OPEN, 6, ttl));
        ops.add(RawZkRequestFactory.createTtl(path, List.of(), 0, ttl));
      }
      ops.add(RawZkRequestFactory.createTtl(path, List.of(), 5, 1000));
    }
    return ops;
  }

  static List<RawZkRequest> sets() {
    List<RawZkRequest> ops = new ArrayList<>();
    for (String path : paths()) {
      for (int version : new int[] {7, 1, 0, -1, -2, Integer.MAX_VALUE, Integer.MIN_VALUE}) {
        ops.add(RawZkRequestFactory.setData(path, SMALL, version));
      }
      ops.add(RawZkRequestFactory.setData(path, null, -1));
      ops.add(RawZkRequestFactory.setData(path, BIG, -1));
      ops.add(RawZkRequestFactory.setData(path, BIG, 7));
    }
    return ops;
  }

  static List<RawZkRequest> checks() {
    List<RawZkRequest> ops = new ArrayList<>();
    for (String path : paths()) {
      for (int version : new int[] {7, 1, 0, -1, -2}) {
        ops.add(RawZkRequestFactory.check(path, version));
      }
    }
    return ops;
  }

  static List<RawZkRequest> setAcls() {
    List<RawZkRequest> ops = new ArrayList<>();
    for (String path : paths()) {
      for (List<String> acl : acls()) {
        ops.add(RawZkRequestFactory.setAcl(path, acl, 77));
      }
      ops.add(RawZkRequestFactory.setAcl(path, null, 77));
      ops.add(RawZkRequestFactory.setAcl(path, List.of(), -1));
      ops.add(RawZkRequestFactory.setAcl(path, List.of("world:anyone:31", "auth::1"), 0));
    }
    return ops;
  }

  /** Returns the delete requests to test. The requests that can succeed come last. */
  static List<RawZkRequest> deletes() {
    List<RawZkRequest> ops = new ArrayList<>();
    for (String path : paths()) {
      ops.add(RawZkRequestFactory.delete(path, 77));
    }
    for (String path : paths()) {
      if (!path.startsWith("/t/eph")) {
        ops.add(RawZkRequestFactory.delete(path, -1));
        ops.add(RawZkRequestFactory.delete(path, 0));
      }
    }
    return ops;
  }

  static List<RawZkRequest> reads() {
    List<RawZkRequest> ops = new ArrayList<>();
    for (String path : paths()) {
      for (int type : new int[] {3, 4, 8, 12}) {
        ops.add(RawZkRequestFactory.read(type, path, false));
      }
      ops.add(RawZkRequestFactory.getAcl(path));
      ops.add(RawZkRequestFactory.sync(path));
      ops.add(RawZkRequestFactory.getEphemerals(path));
      ops.add(RawZkRequestFactory.getAllChildrenNumber(path));
    }
    ops.add(RawZkRequestFactory.getEphemerals("/t/ep"));
    ops.add(RawZkRequestFactory.getEphemerals(" "));
    ops.add(RawZkRequestFactory.getEphemerals(null));
    ops.add(RawZkRequestFactory.whoAmI());
    return ops;
  }

  static List<RawZkRequest> watches() {
    List<RawZkRequest> ops = new ArrayList<>();
    for (String path : paths()) {
      for (int kind = 0; kind <= 6; kind++) {
        ops.add(RawZkRequestFactory.checkWatches(path, kind));
      }
      for (int mode = -1; mode <= 2; mode++) {
        ops.add(RawZkRequestFactory.addWatch(path, mode));
      }
      ops.add(RawZkRequestFactory.read(3, path, true));
      for (int kind = 6; kind >= 0; kind--) {
        ops.add(RawZkRequestFactory.checkWatches(path, kind));
        ops.add(RawZkRequestFactory.removeWatches(path, kind));
      }
    }
    return ops;
  }

  /**
   * Returns malformed requests, which both servers must reject, though not necessarily with the
   * same error.
   */
  static List<RawZkRequest> malformed() {
    List<RawZkRequest> ops = new ArrayList<>();
    ops.add(RawZkRequestFactory.create(1, null, SMALL, RawZkRequestFactory.OPEN, 0));
    ops.add(RawZkRequestFactory.create(15, null, SMALL, RawZkRequestFactory.OPEN, 0));
    ops.add(RawZkRequestFactory.create(19, null, SMALL, RawZkRequestFactory.OPEN, 4));
    ops.add(RawZkRequestFactory.delete(null, -1));
    ops.add(RawZkRequestFactory.setData(null, SMALL, -1));
    ops.add(RawZkRequestFactory.setAcl(null, RawZkRequestFactory.OPEN, -1));
    ops.add(RawZkRequestFactory.multi(RawZkRequestFactory.check(null, -1)));
    for (int type : new int[] {3, 4, 8, 12}) {
      ops.add(RawZkRequestFactory.read(type, null, false));
    }
    ops.add(RawZkRequestFactory.getAcl(null));
    ops.add(RawZkRequestFactory.getAllChildrenNumber(null));
    ops.add(RawZkRequestFactory.multiRead(RawZkRequestFactory.read(4, null, false)));
    for (int type : new int[] {1, 15, 19}) {
      for (int flags : new int[] {5, 6, 7, -1}) {
        ops.add(
            RawZkRequestFactory.multi(
                RawZkRequestFactory.create(
                    type, "/t/p/x", SMALL, RawZkRequestFactory.OPEN, flags)));
      }
      ops.add(
          RawZkRequestFactory.multi(RawZkRequestFactory.create(type, "/t/p/x", SMALL, null, 0)));
    }
    RawZkRequest read = RawZkRequestFactory.read(4, "/t/p", false);
    ops.add(RawZkRequestFactory.multi(RawZkRequestFactory.check("/t/p", -1), read));
    ops.add(RawZkRequestFactory.multiRead(read, RawZkRequestFactory.check("/t/p", -1)));
    ops.add(
        RawZkRequestFactory.multi(
            RawZkRequestFactory.setAcl("/t/p", RawZkRequestFactory.OPEN, -1)));
    ops.add(RawZkRequestFactory.multi(RawZkRequestFactory.sync("/t/p")));
    ops.add(RawZkRequestFactory.multiRead(RawZkRequestFactory.read(3, "/t/p", false)));
    ops.add(RawZkRequestFactory.multiRead(RawZkRequestFactory.read(12, "/t/p", false)));
    ops.add(new RawZkRequest("create with an empty body", 1, new JuteRequestBytesBuilder(), ""));
    ops.add(
        new RawZkRequest(
            "setData with only a path", 5, new JuteRequestBytesBuilder().writeString("/t/p"), "S"));
    ops.add(
        new RawZkRequest(
            "getData with a path length beyond the frame",
            4,
            new JuteRequestBytesBuilder().writeInt(1000).writeInt(0),
            "bS"));
    ops.add(
        new RawZkRequest(
            "getData with a negative path length",
            4,
            new JuteRequestBytesBuilder().writeInt(-2).writeInt(0),
            "bS"));
    ops.add(
        new RawZkRequest(
            "setACL with a huge entry count",
            7,
            new JuteRequestBytesBuilder().writeString("/t/p").writeInt(1 << 30),
            "S"));
    ops.add(
        new RawZkRequest(
            "multi without a terminator", 14, new JuteRequestBytesBuilder().writeInt(13), "M"));
    ops.add(RawZkRequestFactory.create("/t/last", "still there"));
    return ops;
  }

  static List<RawZkRequest> reconfigs() {
    return List.of(
        RawZkRequestFactory.reconfig("server.2=localhost:1:2:participant;3", null, null, -1),
        RawZkRequestFactory.reconfig(null, "1", null, -1),
        RawZkRequestFactory.reconfig(null, null, "server.1=localhost:1:2:participant;3", -1),
        RawZkRequestFactory.reconfig(null, null, null, 77),
        RawZkRequestFactory.reconfig("nonsense", "nonsense", "nonsense", 0));
  }
}
