package io.castellan.server.zk.admin;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Looks up AdminServer commands by primary name or alias. Immutable. */
final class AdminServerCommandRegistry {
  private final Map<String, AdminServerCommand> byPrimaryName = new TreeMap<>();
  private final Map<String, AdminServerCommand> byName = new HashMap<>();

  AdminServerCommandRegistry(List<AdminServerCommand> commands) {
    for (AdminServerCommand command : commands) {
      byPrimaryName.put(command.name(), command);
      for (String name : command.names()) {
        if (byName.put(name, command) != null) {
          throw new IllegalStateException(
              "AdminServer command name " + name + " is registered twice");
        }
      }
    }
  }

  @Nullable AdminServerCommand find(String name) {
    return byName.get(name);
  }

  /** Returns the name of every command, without aliases, in alphabetical order. */
  Collection<String> primaryNames() {
    return byPrimaryName.keySet();
  }
}
