package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReadErrorsTest {
  @TempDir Path root;

  @Test
  void diskErrorIsPermanentOnlyWhileItLasts() throws Exception {
    assertEquals(
        List.of(30),
        secondsReportedAsDamage(
            new IOException("Input/output error"),
            IntStream.concat(IntStream.rangeClosed(0, 30), IntStream.of(100))));
  }

  @Test
  void occasionalDiskErrorsAreNotDamage() throws Exception {
    assertEquals(
        List.of(),
        secondsReportedAsDamage(new IOException("Input/output error"), IntStream.of(0, 40, 80)));
  }

  @Test
  void fileThatCannotBeOpenedIsNotDamaged() throws Exception {
    assertEquals(
        List.of(),
        secondsReportedAsDamage(new AccessDeniedException("file"), IntStream.range(0, 40)));
  }

  private List<Integer> secondsReportedAsDamage(IOException cause, IntStream seconds)
      throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      LogView view = test.log.view();
      var failure = StorageException.failed("read", view.segments()[0].path(), cause);
      return seconds
          .filter(second ->
              ReadErrors.report(test.log.topicPartition(), view, failure, second * 1000L)
                  == ErrorCode.CORRUPT_MESSAGE)
          .boxed()
          .toList();
    }
  }

  @Test
  void readOfAReplacedSegmentDoesNotBlameItsSuccessor() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(PartitionLogFixture.batch(1, "a"));
      LogView view = test.log.view();
      Path file = view.segments()[0].path();
      Files.delete(file);
      test.allowRepair();
      test.log.repair();
      assertEquals(
          ErrorCode.KAFKA_STORAGE_ERROR,
          ReadErrors.report(
              test.log.topicPartition(), view, StorageException.corrupt(file, "magic")));
    }
  }

  @Test
  void readThatATruncationOvertookIsNotDamage() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (String value : List.of("a", "b", "c")) {
        test.append(PartitionLogFixture.batch(1, value));
      }
      LogView view = test.log.view();
      test.log.truncateTo(1, PartitionLogFixture.NOW);
      var failure =
          assertThrows(
              StorageException.class, () -> view.read(1, 1000, FetchIsolation.LOG_END, true));
      assertEquals(
          ErrorCode.KAFKA_STORAGE_ERROR,
          ReadErrors.report(test.log.topicPartition(), view, failure));
    }
  }
}
