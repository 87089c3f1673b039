package io.castellan.server.amqp.catalog;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.ChangeRules.Edit;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.LostRecords;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.wire.Tagged;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.RecordLog;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the definitions while this node leads their partition. Like the KRaft controller, it
 * decides on a private copy that includes its uncommitted edits, and drops that copy with its
 * {@link WriterTerm}.
 *
 * <p>Owned by the control lane; only {@link #load} runs on the log's reader threads.
 */
final class CatalogWriter {
  private static final Logger log = LoggerFactory.getLogger(CatalogWriter.class);

  /**
   * Edits up to a version and a {@linkplain Definitions#sequence sequence}.
   *
   * @param complete whether the edits add every definition, so that all others are gone
   * @param base the revision that the edits continue, or 0 from a writer that logs every edit
   * @param period the unlogged period that is open after them
   * @param firstEdit how many edits the earlier {@linkplain UpdateParts parts} had
   * @param more whether another part follows
   */
  record Update(
      long version,
      boolean complete,
      List<Edit> edits,
      @Tagged(1) int sequence,
      @Tagged(2) long base,
      @Tagged(3) long period,
      @Tagged(4) int firstEdit,
      @Tagged(5) boolean more) {
    Update(long version, boolean complete, List<Edit> edits, int sequence, long base, long period) {
      this(version, complete, edits, sequence, base, period, 0, false);
    }

    Update(long version, boolean complete, List<Edit> edits) {
      this(version, complete, edits, 0, 0, CatalogMark.NONE);
    }

    Update part(List<Edit> some, int first, boolean hasMore) {
      return new Update(version, complete, some, sequence, base, period, first, hasMore);
    }

    long revision() {
      return Definitions.revision(version, sequence);
    }

    boolean continues(long revision) {
      return revision == (base != 0 ? base : Definitions.revision(version - edits.size(), 0));
    }
  }

  /**
   * The result of a change.
   *
   * @param refusal the detail of a refusal with that code, or empty
   */
  record Result(
      long version, boolean changed, ReplyCode code, String refusal, @Tagged(1) int sequence) {
    long revision() {
      return Definitions.revision(version, sequence);
    }
  }

  /** Subscribes a link, from the version that its node has. Repeating it changes nothing. */
  static final PeerService<Long, Boolean> FOLLOW =
      PeerService.of("follow", Long.class, Boolean.class);

  static final PeerService<Update, Boolean> UPDATE =
      PeerService.of("update", Update.class, Boolean.class);
  static final PeerService<Change, Result> CHANGE =
      PeerService.of("change", Change.class, Result.class);

  private static final long RETRY_MS = 200;

  private final Definitions copy;
  private final RecordLog records;
  private final PeerLinks peers;
  private final MemberTracker members;
  private final Lane lane;
  private final SnapshotPolicy policy;
  private final ClientStateLimits limits;
  private final Runnable onReady;

  /** The leader epoch of the term, which may still be loading. */
  private int epoch = RecordLog.FOLLOWER;

  /** Counts the resignations. What began before one belongs to a term that has ended. */
  private int generation;

  private @Nullable WriterTerm term;
  private boolean backingOff;

  CatalogWriter(
      Definitions copy,
      LogCluster cluster,
      PeerLinks peers,
      MemberTracker members,
      Lane lane,
      SnapshotPolicy policy,
      ClientStateLimits limits,
      Runnable onReady) {
    this.records = cluster.log(InternalTopic.DEFINITIONS.topic(), 0);
    this.copy = copy;
    this.peers = peers;
    this.members = members;
    this.lane = lane;
    this.policy = policy;
    this.limits = limits;
    this.onReady = onReady;
    peers.serve(FOLLOW, (link, version) -> request(current -> current.follow(link, version)));
    peers.serve(CHANGE, (link, change) -> request(current -> current.change(change)));
    lane.onDrained(() -> {
      if (term != null) {
        term.advance();
      }
    });
  }

  /** Begins or ends a term if the replica's role has changed. */
  void checkRole() {
    RecordLog.State state = records.state();
    if (epoch != (state == null ? RecordLog.FOLLOWER : state.leaderEpoch())) {
      resign();
      if (state != null && state.leaderEpoch() != RecordLog.FOLLOWER && !backingOff) {
        epoch = state.leaderEpoch();
        int began = generation;
        records.reader().execute(() -> load(began, state));
      }
    }
  }

  private void load(int began, RecordLog.State state) {
    try {
      CatalogLoader.Loaded loaded = CatalogLoader.load(records, state);
      // Invariant: no term begins without records that another replica may have, because its
      // snapshot would delete them there too.
      CompletableFuture<Boolean> usable =
          loaded.newLosses().isEmpty()
              ? completedFuture(true)
              : records.reportLoss(state.leaderEpoch());
      usable
          .exceptionally(failure -> false)
          .thenAccept(ok -> unlessResigned(began, ok ? () -> recall(began, loaded) : this::fail));
    } catch (IOException | RuntimeException e) {
      log.error(
          "Cannot read the AMQP definitions; will try again. Check the disk topic={} reason={}",
          InternalTopic.DEFINITIONS.topic(),
          e.toString());
      unlessResigned(began, this::fail);
    }
  }

  private void recall(int began, CatalogLoader.Loaded loaded) {
    PeriodRecall.run(loaded.definitions(), peers, lane)
        .thenAccept(recalled -> unlessResigned(began, () -> begin(began, loaded, recalled)));
  }

  private void begin(int began, CatalogLoader.Loaded loaded, Optional<List<Definition>> recalled) {
    for (LostRecords range : loaded.newLosses()) {
      log.error(
          "Records of the AMQP definitions are lost. Check the disk firstOffset={} lastOffset={}",
          range.firstOffset(),
          range.lastOffset());
    }
    if (loaded.definitions().areLoginsLocked()) {
      log.error("AMQP logins are locked because {}", LostRecords.LOCK_REASON);
    }
    term =
        new WriterTerm(
            epoch,
            records,
            loaded,
            recalled,
            copy,
            policy,
            limits,
            members,
            lane,
            () -> unlessResigned(began, this::fail));
    onReady.run();
  }

  private void unlessResigned(int began, Runnable task) {
    lane.execute(() -> {
      if (began == generation) {
        task.run();
      }
    });
  }

  /** Runs a request as a plain task of the lane, so that no future hides a broken invariant. */
  private <R> CompletableFuture<R> request(Function<WriterTerm, CompletableFuture<R>> action) {
    CompletableFuture<CompletableFuture<R>> response = new CompletableFuture<>();
    lane.execute(
        () -> response.complete(term == null ? failedFuture(notLeading()) : action.apply(term)));
    return response.thenCompose(Function.identity());
  }

  private void fail() {
    resign();
    backingOff = true;
    lane.schedule(
        RETRY_MS,
        () -> {
          backingOff = false;
          checkRole();
        });
  }

  private void resign() {
    if (term != null) {
      term.end(notLeading());
    }
    term = null;
    epoch = RecordLog.FOLLOWER;
    generation++;
  }

  private static IOException notLeading() {
    return new IOException("the node does not lead " + InternalTopic.DEFINITIONS.topic());
  }
}
