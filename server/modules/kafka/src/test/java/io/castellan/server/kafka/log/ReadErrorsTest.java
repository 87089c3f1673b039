package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReadErrorsTest {
  @TempDir Path root;

  @Test
  void diskErrorIsPermanentOnlyWhileItLasts() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      LogView view = test.log.view();
      var failure =
          StorageException.failed(
              "read", view.segments()[0].path(), new IOException("Input/output error"));
      assertEquals(
          List.of(
              ErrorCode.KAFKA_STORAGE_ERROR,
              ErrorCode.KAFKA_STORAGE_ERROR,
              ErrorCode.CORRUPT_MESSAGE,
              ErrorCode.KAFKA_STORAGE_ERROR),
          Stream.of(0, 29_000, 30_000, 100_000)
              .map(nowMs -> ReadErrors.report(test.log.topicPartition(), view, failure, nowMs))
              .toList());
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
