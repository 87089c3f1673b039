package io.castellan.server.zk.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.zk.protocol.data.Acl;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests adding, triggering and removing watches. */
class WatchManagerTest {
  private final WatchManager table = new WatchManager();
  private ImmutableDataTree image = ImmutableDataTree.empty(DataTreeOptions.DEFAULT);
  private long zxid;

  private static final class RecordingWatcher implements ServerWatcher {
    final List<String> events = new ArrayList<>();
    private final WatchedPaths watched = new WatchedPaths();

    @Override
    public void onEvent(WatchEvent event, List<Acl> acl) {
      events.add(event.type().code() + " " + event.path());
    }

    @Override
    public WatchedPaths watched() {
      return watched;
    }
  }

  @Test
  void deleteFiresOnceForWatcherWithDataAndChildWatch() {
    RecordingWatcher watcher = new RecordingWatcher();
    create("/a");
    table.addData("/a", watcher);
    table.addChild("/a", watcher);
    table.addChild("/", watcher);
    delete("/a");
    assertEquals(List.of("2 /a", "4 /"), watcher.events);
    assertEquals(0, table.watchCount());
    assertEquals(0, table.watcherCount());
  }

  @Test
  void watchModesOnSamePathAreIndependent() {
    RecordingWatcher watcher = new RecordingWatcher();
    table.addData("/a", watcher);
    table.addPersistent("/a", watcher);
    table.addRecursive("/a", watcher);
    create("/a");
    assertEquals(List.of("1 /a"), watcher.events);
    assertTrue(table.hasWatch("/a", watcher, false, WatchMode.PERSISTENT));
    assertTrue(table.hasWatch("/a", watcher, false, WatchMode.RECURSIVE));
    create("/a/b");
    // The recursive watch reports the new child, and the persistent watch reports the changed child
    // list.
    assertEquals(List.of("1 /a", "1 /a/b", "4 /a"), watcher.events);
  }

  @Test
  void overlappingRecursiveWatchesFireOnce() {
    RecordingWatcher watcher = new RecordingWatcher();
    table.addRecursive("/", watcher);
    table.addRecursive("/a", watcher);
    create("/a");
    create("/a/b");
    assertEquals(List.of("1 /a", "1 /a/b"), watcher.events);
    assertTrue(table.remove("/", watcher, false, WatchMode.RECURSIVE));
    assertTrue(table.remove("/a", watcher, false, WatchMode.RECURSIVE));
    delete("/a/b");
    assertEquals(2, watcher.events.size());
  }

  @Test
  void triggersAndRemovesTenThousandWatchesOnOnePath() {
    List<RecordingWatcher> watchers = new ArrayList<>();
    for (int i = 0; i < 10_000; i++) {
      RecordingWatcher watcher = new RecordingWatcher();
      table.addData("/crowd", watcher);
      watchers.add(watcher);
    }
    assertEquals(10_000, table.dataWatchCount());
    assertEquals(1, table.dataPathCount());
    create("/crowd");
    for (RecordingWatcher watcher : watchers) {
      assertEquals(List.of("1 /crowd"), watcher.events);
    }
    assertEquals(0, table.dataWatchCount());
    assertEquals(0, table.dataPathCount());
  }

  @Test
  void removeAllRemovesOnlyThatWatchersWatches() {
    RecordingWatcher removed = new RecordingWatcher();
    RecordingWatcher remaining = new RecordingWatcher();
    for (RecordingWatcher watcher : List.of(removed, remaining)) {
      table.addData("/a", watcher);
      table.addChild("/", watcher);
      table.addPersistent("/p", watcher);
      table.addRecursive("/r", watcher);
    }
    table.removeAll(removed);
    assertEquals(1, table.watcherCount());
    create("/a");
    assertEquals(List.of(), removed.events);
    assertEquals(List.of("1 /a", "4 /"), remaining.events);
    table.removeAll(remaining);
    assertEquals(0, table.watchCount());
    assertEquals(0, table.dataPathCount());
  }

  private void create(String path) {
    DataTreeEditor edit = new DataTreeEditor(image);
    assertTrue(edit.create(path, null, Acl.OPEN, 0, 1, ++zxid, 0));
    fire(edit);
  }

  private void delete(String path) {
    DataTreeEditor edit = new DataTreeEditor(image);
    assertTrue(edit.delete(path, ++zxid));
    fire(edit);
  }

  private void fire(DataTreeEditor edit) {
    DataTreeEditor.EditResult done = edit.finish();
    image = done.image();
    done.changes().forEach(change -> table.trigger(change, zxid));
  }
}
