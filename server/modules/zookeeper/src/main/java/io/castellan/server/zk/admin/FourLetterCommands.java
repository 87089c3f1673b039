package io.castellan.server.zk.admin;

import io.castellan.server.config.FourLetterWhitelist;
import io.castellan.server.config.TextRelease;
import io.castellan.server.zk.pipeline.QuorumPeerMonitoringView;
import io.castellan.server.zk.tree.DataTreeDigestHistory;
import io.castellan.zk.protocol.net.FourLetterWord;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Executes four-letter words. Its methods may be called from any thread. */
public final class FourLetterCommands {
  /**
   * The response to a four-letter word when the server is an ensemble member that has no leader.
   */
  private static final String NOT_SERVING = AdminContext.NOT_SERVING + "\n";

  private final AdminContext context;
  private final FourLetterWhitelist whitelist;
  private final TextRelease release;

  /**
   * Creates the handler for four-letter words.
   *
   * @param whitelist specifies the allowed commands, and also the ZooKeeper release whose output
   *     format is used
   */
  public FourLetterCommands(AdminContext context, FourLetterWhitelist whitelist) {
    this.context = context;
    this.whitelist = whitelist;
    this.release = whitelist.texts();
  }

  /**
   * Executes a four-letter word.
   *
   * @param output receives the output, on whichever thread produced it
   */
  public void execute(FourLetterWord word, Consumer<String> output) {
    if (word == FourLetterWord.TELNET_INTERRUPT || !release.knows(word.word())) {
      output.accept("");
    } else if (!whitelist.allows(word.word())) {
      output.accept(notWhitelistedMessage(word));
    } else {
      dispatch(word, output);
    }
  }

  /** Executes a word for the console in this process. The whitelist guards only the client port. */
  public void executeInProcess(FourLetterWord word, Consumer<String> output) {
    dispatch(word, output);
  }

  /** Executes {@code stmk}, which sets the trace mask. */
  public void setTraceMask(long mask, Consumer<String> output) {
    boolean allowed = whitelist.allows(FourLetterWord.STMK.word());
    output.accept(
        allowed
            ? Long.toString(context.traceMask().set(mask))
            : notWhitelistedMessage(FourLetterWord.STMK));
  }

  private void dispatch(FourLetterWord word, Consumer<String> output) {
    var clients = context.clients();
    var ensemble = context.ensemble();
    switch (word) {
      case RUOK -> output.accept("imok");
      case ISRO -> context.lane().execute(() -> output.accept(readWriteMode()));
      case ENVI -> output.accept(EnviCommandReport.text(release));
      case GTMK -> output.accept(Long.toString(context.traceMask().get()));
      case CONF ->
          whileServing(
              output,
              this::ensembleConfigText,
              ensembleText -> context.config().text(release) + ensembleText);
      case DIRS -> whileServing(output, context::config, ZkConfigSummary::directoriesText);
      case SRVR -> onLane(output, () -> FourLetterStatFormatter.server(release, clients, ensemble));
      case STAT ->
          onLane(
              output, () -> FourLetterStatFormatter.serverAndClients(release, clients, ensemble));
      case CONS -> onLane(output, () -> FourLetterStatFormatter.connections(clients));
      case DUMP -> onLane(output, () -> DumpFormatter.of(release, clients, ensemble));
      // For the hash command only, Apache ZooKeeper omits the newline after its "not currently
      // serving requests" message.
      case HASH ->
          onLane(
              text -> output.accept(text.equals(NOT_SERVING) ? AdminContext.NOT_SERVING : text),
              this::digests);
      case WCHS -> onLane(output, () -> WatchFormatter.summary(clients, ensemble.watches()));
      case WCHC -> onLane(output, () -> WatchFormatter.bySession(clients));
      case WCHP -> onLane(output, () -> WatchFormatter.byPath(ensemble.watches()));
      case MNTR -> monitor(output);
      case LINK -> context.lane().execute(() -> testLinks(output));
      case CRST ->
          onLane(
              output,
              () -> {
                context.resetConnectionStats();
                return "Connection stats reset.\n";
              });
      case SRST ->
          onLane(
              output,
              () -> {
                context.resetServerStats();
                return "Server stats reset.\n";
              });
      // These two commands produce no output here: stmk is handled by setTraceMask() once its
      // argument is decoded, and a telnet interrupt gets no response.
      case STMK, TELNET_INTERRUPT -> output.accept("");
    }
  }

  /**
   * Returns the ensemble part of the {@code conf} output. As in Apache ZooKeeper, it has no
   * trailing newline.
   */
  private String ensembleConfigText() {
    QuorumPeerMonitoringView peers = context.ensemble().peerView();
    EnsembleConfigSummary summary = context.config().ensemble();
    return peers == null || summary == null
        ? ""
        : summary.text(peers.membership(), context.ensemble().isReadOnly());
  }

  /**
   * Returns the output of {@code isro}, which read-only clients use to find a read-write server.
   */
  private String readWriteMode() {
    if (!context.ensemble().isAcceptingClients()) {
      return "null";
    }
    return context.ensemble().isReadOnly() ? "ro" : "rw";
  }

  private void testLinks(Consumer<String> output) {
    QuorumPeerMonitoringView peers = context.ensemble().peerView();
    if (peers == null) {
      output.accept("");
    } else {
      var _ = peers.testLinks().thenAccept(report -> output.accept(report.text()));
    }
  }

  private void monitor(Consumer<String> output) {
    if (release.isFrom(TextRelease.R3_9)) {
      whileServing(output, context::monitorSnapshot, MntrMetricsSnapshot::text);
    } else {
      whileServing(
          output,
          () -> LegacyMntrFormatter.serverMetricLines(release, context),
          laneMetrics -> laneMetrics + LegacyMntrFormatter.systemMetricLines(release, context));
    }
  }

  /**
   * Runs a four-letter word by reading server state on the ensemble lane and formatting the output
   * on the background executor. If the server is not accepting clients, the output is "not
   * currently serving requests".
   */
  private <T> void whileServing(
      Consumer<String> output, Supplier<T> onLane, Function<T, String> inBackground) {
    context.query(
        () ->
            context.ensemble().isAcceptingClients()
                ? Optional.of(onLane.get())
                : Optional.<T>empty(),
        result -> output.accept(result.map(inBackground).orElse(NOT_SERVING)),
        () -> output.accept(""));
  }

  private void onLane(Consumer<String> output, Supplier<String> text) {
    context
        .lane()
        .execute(
            AdminContext.guarded(
                () ->
                    output.accept(
                        context.ensemble().isAcceptingClients() ? text.get() : NOT_SERVING),
                () -> output.accept("")));
  }

  private String digests() {
    StringBuilder text = new StringBuilder();
    for (DataTreeDigestHistory.Entry entry : context.ensemble().tree().digests().entries()) {
      text.append(Long.toHexString(entry.zxid())).append(": ").append(entry.digest()).append('\n');
    }
    return text.toString();
  }

  private static String notWhitelistedMessage(FourLetterWord word) {
    return word.word() + " is not executed because it is not in the whitelist.\n";
  }
}
