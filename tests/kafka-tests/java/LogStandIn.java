package samsa;

import static samsa.StandIns.doing;
import static samsa.StandIns.of;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.storage.internals.checkpoint.PartitionMetadataFile;
import org.apache.kafka.storage.internals.log.*;
import org.mockito.stubbing.Answer;

/** Stands in for the log of one replica, with requests to its broker and with its files. */
record LogStandIn(Cluster cluster, Node node, TopicPartition partition) {
  UnifiedLog log() {
    var asked = new Questions(cluster, node);
    var answers = new HashMap<String, Answer<?>>();
    answers.put("highWatermark", call -> asked.highWatermark(partition));
    answers.put("logEndOffset", call -> endOffset());
    answers.put("fetchOffsetByTimestamp", call -> new OffsetResultHolder(asked.offsetAt(partition, call.getArgument(0))));
    answers.put("logSegments", call -> segments().stream()
        .map(file -> of(LogSegment.class, Map.of("log", inner -> FileRecords.open(file.toFile(), false)))).toList());
    answers.put("partitionMetadataFile", call -> Optional.of(of(PartitionMetadataFile.class, Map.of(
        "exists", inner -> metadataFile().isPresent(),
        "delete", doing(() -> metadataFile().ifPresent(File::delete))))));
    answers.put("appendAsLeader", call -> {
      asked.produce(partition, call.getArgument(0));
      return null;
    });
    answers.put("maybeIncrementLogStartOffset", call -> asked.deleteRecords(partition, call.getArgument(0)));
    answers.put("updateHighWatermark", call -> {
      Wait.until(partition + " is committed", () -> asked.highWatermark(partition) >= call.<Long>getArgument(0));
      return asked.highWatermark(partition);
    });
    answers.put("roll", doing(this::roll));
    // A broker does these two in its own time. Tests only call them, and check nothing about them.
    answers.put("flush", call -> null);
    answers.put("deleteOldSegments", call -> 0);
    return of(UnifiedLog.class, answers);
  }

  private Optional<Path> folder() {
    return Stream.of(node.config.get("log.dirs").split(",")).map(each -> Path.of(each, partition.toString()))
        .filter(Files::exists).findFirst();
  }

  /** Samsa writes it with the first record. */
  private Optional<File> metadataFile() {
    return folder().map(Path::toFile).map(PartitionMetadataFile::newFile).filter(File::exists);
  }

  private List<Path> segments() throws IOException {
    if (folder().isEmpty()) return List.of();
    try (var files = Files.list(folder().get())) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
  }

  private long endOffset() throws IOException {
    var segments = segments();
    if (segments.isEmpty()) return 0;
    Path last = segments.get(segments.size() - 1);
    long end = LogFileUtils.offsetFromFile(last.toFile());
    for (var batch : MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(last))).batches()) end = batch.nextOffset();
    return end;
  }

  /** No request rolls a log, so the new segment is added while the broker is down. Tests wait for the cleaner next. */
  private void roll() {
    cluster.shutdownBroker(node.id);
    Wait.unchecked(() -> LogFileUtils.logFile(folder().orElseThrow().toFile(), endOffset()).createNewFile());
    node.config.putIfAbsent("log.cleaner.backoff.ms", "200");
    cluster.startBroker(node.id);
  }

  boolean awaitCleaned(long offset) {
    Path checkpoint = folder().orElseThrow().resolveSibling("cleaner-offset-checkpoint");
    String name = partition.topic() + " " + partition.partition() + " ";
    Wait.until(partition + " is compacted up to " + offset, () -> Files.readAllLines(checkpoint).stream()
        .anyMatch(line -> line.startsWith(name) && Long.parseLong(line.substring(name.length())) >= offset));
    return true;
  }
}
