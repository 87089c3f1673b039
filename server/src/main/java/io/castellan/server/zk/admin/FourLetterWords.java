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

/** Answers four-letter words. Its methods are for any thread. */
public final class FourLetterWords {
  /** Of a member of an ensemble that has no leader. */
  private static final String NOT_SERVING = AdminRooms.NOT_SERVING + "\n";

  private final AdminRooms rooms;
  private final FourLetterWhitelist whitelist;
  private final TextRelease texts;

  /**
   * @param whitelist which words are answered, and in the texts of which release
   */
  public FourLetterWords(AdminRooms rooms, FourLetterWhitelist whitelist) {
    this.rooms = rooms;
    this.whitelist = whitelist;
    this.texts = whitelist.texts();
  }

  /**
   * Answer a word.
   *
   * @param answer takes the text, on whatever thread made it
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

  /**
   * Answer {@code stmk}.
   *
   * @param mask what it sets
   */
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
      // Apache ZooKeeper ends the not-serving text without a line break for this word alone.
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
      // The decoder waits for the argument of the first, and the second is not for answering.
      case STMK, TELNET_INTERRUPT -> answer.accept("");
    }
  }

  /** What a member tells besides; its line break is missing in stock too. */
  private String ofTheEnsemble() {
    Peers peers = rooms.ensemble().peers();
    EnsembleSummary summary = rooms.config().ensemble();
    return peers == null || summary == null
        ? ""
        : summary.text(peers.membership(), rooms.ensemble().isReadOnly());
  }

  /** By this, clients that only read find a server that does more. */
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

  /** Reads on the ensemble lane and builds the text in the background, if clients are served. */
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
