package io.castellan.server.zk.admin;

import io.castellan.server.config.FourLetterWhitelist;
import io.castellan.server.config.TextRelease;
import io.castellan.server.zk.peer.Peers;
import io.castellan.server.zk.tree.DigestHistory;
import io.castellan.zk.protocol.net.FourLetterWord;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Executes four-letter words. Its methods may be called from any thread. */
public final class FourLetterWords {
  /** The output on an ensemble member that has no leader. */
  private static final String NOT_SERVING = AdminRooms.NOT_SERVING + "\n";

  private final AdminRooms rooms;
  private final FourLetterWhitelist whitelist;
  private final TextRelease texts;

  /**
   * Creates the commands.
   *
   * @param whitelist the allowed commands, and the ZooKeeper release whose output format is used
   */
  public FourLetterWords(AdminRooms rooms, FourLetterWhitelist whitelist) {
    this.rooms = rooms;
    this.whitelist = whitelist;
    this.texts = whitelist.texts();
  }

  /**
   * Executes a four-letter word.
   *
   * @param answer receives the output, on whichever thread produced it
   */
  public void answer(FourLetterWord word, Consumer<String> answer) {
    if (word == FourLetterWord.TELNET_INTERRUPT || !texts.knows(word.word())) {
      answer.accept("");
    } else if (!whitelist.allows(word.word())) {
      answer.accept(refusal(word));
    } else {
      text(word, answer);
    }
  }

  /** Executes {@code stmk}, which sets the trace mask. */
  public void setTraceMask(long mask, Consumer<String> answer) {
    boolean allowed = whitelist.allows(FourLetterWord.STMK.word());
    answer.accept(allowed ? Long.toString(rooms.trace().set(mask)) : refusal(FourLetterWord.STMK));
  }

  private void text(FourLetterWord word, Consumer<String> answer) {
    var clients = rooms.clients();
    var ensemble = rooms.ensemble();
    switch (word) {
      case RUOK -> answer.accept("imok");
      case ISRO -> rooms.lane().execute(() -> answer.accept(whatClientsMay()));
      case ENVI -> answer.accept(Environment.text(texts));
      case GTMK -> answer.accept(Long.toString(rooms.trace().get()));
      case CONF ->
          whileServing(answer, this::ofTheEnsemble, more -> rooms.config().text(texts) + more);
      case DIRS -> whileServing(answer, rooms::config, ConfigSummary::directories);
      case SRVR -> onLane(answer, () -> StatText.server(texts, clients, ensemble));
      case STAT -> onLane(answer, () -> StatText.serverAndClients(texts, clients, ensemble));
      case CONS -> onLane(answer, () -> StatText.connections(clients));
      case DUMP -> onLane(answer, () -> DumpText.of(texts, clients, ensemble));
      // For this command only, Apache ZooKeeper omits the newline after the not-serving message.
      case HASH ->
          onLane(
              text -> answer.accept(text.equals(NOT_SERVING) ? AdminRooms.NOT_SERVING : text),
              this::digests);
      case WCHS -> onLane(answer, () -> WatchText.summary(clients, ensemble.watches()));
      case WCHC -> onLane(answer, () -> WatchText.bySession(clients));
      case WCHP -> onLane(answer, () -> WatchText.byPath(ensemble.watches()));
      case MNTR -> monitor(answer);
      case CRST ->
          onLane(
              answer,
              () -> {
                rooms.resetConnections();
                return "Connection stats reset.\n";
              });
      case SRST ->
          onLane(
              answer,
              () -> {
                rooms.resetServer();
                return "Server stats reset.\n";
              });
      // STMK goes through setTraceMask() once its argument is decoded. A telnet interrupt has no
      // output.
      case STMK, TELNET_INTERRUPT -> answer.accept("");
    }
  }

  /**
   * Returns the ensemble part of the {@code conf} output. As in Apache ZooKeeper, it has no
   * trailing newline.
   */
  private String ofTheEnsemble() {
    Peers peers = rooms.ensemble().peers();
    EnsembleSummary summary = rooms.config().ensemble();
    return peers == null || summary == null
        ? ""
        : summary.text(peers.membership(), rooms.ensemble().isReadOnly());
  }

  /**
   * Returns the output of {@code isro}, which read-only clients use to find a read-write server.
   */
  private String whatClientsMay() {
    if (!rooms.ensemble().isOpen()) {
      return "null";
    }
    return rooms.ensemble().isReadOnly() ? "ro" : "rw";
  }

  private void monitor(Consumer<String> answer) {
    if (texts.isFrom(TextRelease.R3_9)) {
      whileServing(answer, rooms::monitored, MonitorText::of);
    } else {
      whileServing(
          answer,
          () -> OldMonitorText.counted(texts, rooms),
          counted -> counted + OldMonitorText.found(texts, rooms));
    }
  }

  /**
   * Reads state on the ensemble lane and formats it in the background, or outputs the not-serving
   * message.
   */
  private <T> void whileServing(
      Consumer<String> answer, Supplier<T> onLane, Function<T, String> inBackground) {
    rooms.query(
        () -> rooms.ensemble().isOpen() ? Optional.of(onLane.get()) : Optional.<T>empty(),
        seen -> answer.accept(seen.map(inBackground).orElse(NOT_SERVING)),
        () -> answer.accept(""));
  }

  private void onLane(Consumer<String> answer, Supplier<String> text) {
    rooms
        .lane()
        .execute(
            AdminRooms.guarded(
                () -> answer.accept(rooms.ensemble().isOpen() ? text.get() : NOT_SERVING),
                () -> answer.accept("")));
  }

  private String digests() {
    StringBuilder text = new StringBuilder();
    for (DigestHistory.Entry entry : rooms.ensemble().tree().digests().entries()) {
      text.append(Long.toHexString(entry.zxid())).append(": ").append(entry.digest()).append('\n');
    }
    return text.toString();
  }

  private static String refusal(FourLetterWord word) {
    return word.word() + " is not executed because it is not in the whitelist.\n";
  }
}
