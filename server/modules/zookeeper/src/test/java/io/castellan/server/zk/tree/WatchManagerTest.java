package io.castellan.server.zk.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.zk.protocol.data.Acl;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests adding, triggering and removing watches. */
class WatchManagerTest {
  private final WatchManager watches = new WatchManager();
  private ImmutableDataTree image = ImmutableDataTree.empty(DataTreeOptions.DEFAULT);
  private long zxid;

  private static final class RecordingWatcher implements ServerSideZnodeWatcher {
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
    watches.addData("/a", watcher);
    watches.addChild("/a", watcher);
    watches.addChild("/", watcher);
    delete("/a");
    assertEquals(List.of("2 /a", "4 /"), watcher.events);
    assertEquals(0, watches.watchCount());
    assertEquals(0, watches.watcherCount());
  }

  @Test
  void oneTimePersistentAndRecursiveWatchesCoexistOnSamePath() {
    RecordingWatcher watcher = new RecordingWatcher();
    watches.addData("/a", watcher);
    watches.addPersistent("/a", watcher);
    watches.addRecursive("/a", watcher);
    create("/a");
    assertEquals(List.of("1 /a"), watcher.events);
    assertTrue(watches.hasWatch("/a", watcher, false, WatchMode.PERSISTENT));
    assertTrue(watches.hasWatch("/a", watcher, false, WatchMode.RECURSIVE));
    create("/a/b");
    // The recursive watch reports the new child, and the persistent watch reports the changed child
    // list.
    assertEquals(List.of("1 /a", "1 /a/b", "4 /a"), watcher.events);
  }

  @Test
  void overlappingRecursiveWatchesFireOnce() {
    RecordingWatcher watcher = new RecordingWatcher();
    watches.addRecursive("/", watcher);
    watches.addRecursive("/a", watcher);
    create("/a");
    create("/a/b");
    assertEquals(List.of("1 /a", "1 /a/b"), watcher.events);
    assertTrue(watches.remove("/", watcher, false, WatchMode.RECURSIVE));
    assertTrue(watches.remove("/a", watcher, false, WatchMode.RECURSIVE));
    delete("/a/b");
    assertEquals(2, watcher.events.size());
  }

  @Test
  void triggersAndRemovesTenThousandWatchesOnOnePath() {
    List<RecordingWatcher> watchers = new ArrayList<>();
    for (int i = 0; i < 10_000; i++) {
      RecordingWatcher watcher = new RecordingWatcher();
      watches.addData("/crowd", watcher);
      watchers.add(watcher);
    }
    assertEquals(10_000, watches.dataWatchCount());
    assertEquals(1, watches.dataPathCount());
    create("/crowd");
    for (RecordingWatcher watcher : watchers) {
      assertEquals(List.of("1 /crowd"), watcher.events);
    }
    assertEquals(0, watches.dataWatchCount());
    assertEquals(0, watches.dataPathCount());
  }

  @Test
  void removingAllWatchesOfOneWatcherDoesNotAffectOtherWatchers() {
    RecordingWatcher removed = new RecordingWatcher();
    RecordingWatcher remaining = new RecordingWatcher();
    for (RecordingWatcher watcher : List.of(removed, remaining)) {
      watches.addData("/a", watcher);
      watches.addChild("/", watcher);
      watches.addPersistent("/p", watcher);
      watches.addRecursive("/r", watcher);
    }
    watches.removeAll(removed);
    assertEquals(1, watches.watcherCount());
    create("/a");
    assertEquals(List.of(), removed.events);
    assertEquals(List.of("1 /a", "4 /"), remaining.events);
    watches.removeAll(remaining);
    assertEquals(0, watches.watchCount());
    assertEquals(0, watches.dataPathCount());
  }

  private void create(String path) {
    DataTreeEditor editor = new DataTreeEditor(image);
    assertTrue(editor.create(path, null, Acl.OPEN, 0, 1, ++zxid, 0));
    fire(editor);
  }

  private void delete(String path) {
    DataTreeEditor editor = new DataTreeEditor(image);
    assertTrue(editor.delete(path, ++zxid));
    fire(editor);
  }

  private void fire(DataTreeEditor editor) {
    DataTreeEditor.EditResult result = editor.finish();
    image = result.image();
    result.changes().forEach(change -> watches.trigger(change, zxid));
  }
}
