package io.castellan.server.amqp.catalog;

import io.castellan.server.amqp.catalog.CatalogWriter.Update;
import io.castellan.server.amqp.definition.ChangeRules.Added;
import io.castellan.server.amqp.definition.ChangeRules.Edit;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.wire.FormatLevel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Carries client state in the writer's updates: in parts, because it may be too much for one frame,
 * and not at all to a node that cannot read it. An instance joins the parts on the control lane.
 */
final class UpdateParts {
  private final Map<Link, List<Edit>> received = new HashMap<>();

  /** Returns what to send to a node of a {@link FormatLevel}, in order. */
  static List<Update> split(Update update, int level, int partBytes) {
    if (level < FormatLevel.CLIENT_STATE) {
      // Such a node counts the edits to tell whether they continue its version.
      Stream<Edit> readable =
          update.complete()
              ? update.edits().stream().filter(edit -> stateIn(edit) == null)
              : update.edits().stream()
                  .map(edit -> stateIn(edit) == null ? edit : CatalogState.NO_OP);
      return List.of(update.part(readable.toList(), 0, false));
    } else if (!update.complete()) {
      return List.of(update);
    }
    List<Update> parts = new ArrayList<>();
    List<Edit> edits = update.edits();
    int first = 0;
    long bytes = 0;
    for (int i = 0; i < edits.size(); i++) {
      if (bytes >= partBytes) {
        parts.add(update.part(edits.subList(first, i), first, true));
        first = i;
        bytes = 0;
      }
      ClientState state = stateIn(edits.get(i));
      bytes += state == null ? 0 : state.heapBytes();
    }
    parts.add(update.part(edits.subList(first, edits.size()), first, false));
    return parts;
  }

  private static @Nullable ClientState stateIn(Edit edit) {
    return edit instanceof Added added && added.definition() instanceof ClientState state
        ? state
        : null;
  }

  /**
   * Returns the edits of a part and of those before it, or null if one is missing.
   *
   * @param known whose equal values are kept in place of the part's, so that none is held twice
   */
  @Nullable List<Edit> add(Link link, Update part, @Nullable Definitions known) {
    List<Edit> earlier = received.remove(link);
    List<Edit> edits = earlier == null || part.firstEdit() == 0 ? new ArrayList<>() : earlier;
    if (edits.size() != part.firstEdit()) {
      return null;
    }
    for (Edit edit : part.edits()) {
      ClientState state = stateIn(edit);
      Definition old = state == null || known == null ? null : known.get(state.key());
      edits.add(old != null && old.equals(state) ? new Added(old) : edit);
    }
    if (part.more()) {
      received.put(link, edits);
    }
    return edits;
  }

  void forgetClosedLinks() {
    received.keySet().removeIf(link -> !link.isOpen());
  }
}
