import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.QueryableStoreTypes;

/**
 * A table on Kafka Streams: how often each value of a topic has occurred. Its state is in a compacted topic, and the
 * records reach it through a repartition topic whose records Streams deletes. Ends when it has counted TOTAL records,
 * and prints "VALUE COUNT" lines.
 *
 * <p>java -cp … Counts.java BOOTSTRAP TOPIC APPLICATION STATE_DIR TOTAL
 */
public class Counts {
  public static void main(String[] args) throws Exception {
    long total = Long.parseLong(args[4]);
    Properties p = new Properties();
    p.put("bootstrap.servers", args[0]);
    p.put("application.id", args[2]);
    p.put("state.dir", args[3]);
    p.put("auto.offset.reset", "earliest");
    p.put("num.stream.threads", "2");
    p.put("replication.factor", "3");
    p.put("commit.interval.ms", "200");
    p.put("session.timeout.ms", "6000");  // Streams does not leave its group when it ends
    p.put("repartition.purge.interval.ms", "200");
    p.put("topic.min.cleanable.dirty.ratio", "0.1");
    p.put("topic.segment.bytes", "1048576");
    StreamsBuilder builder = new StreamsBuilder();
    builder.<String, String>stream(args[1])
        .groupBy((key, value) -> value, Grouped.as("by-value"))
        .count(Materialized.<String, Long, KeyValueStore<Bytes, byte[]>>as("counts")
            .withKeySerde(Serdes.String()).withValueSerde(Serdes.Long()).withCachingDisabled().withLoggingEnabled(Map.of()));
    p.put("default.key.serde", Serdes.StringSerde.class);
    p.put("default.value.serde", Serdes.StringSerde.class);
    KafkaStreams streams = new KafkaStreams(builder.build(), p);
    streams.setUncaughtExceptionHandler(e -> {
      e.printStackTrace();
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    });
    streams.start();
    while (true) {
      Thread.sleep(100);
      if (streams.state() == KafkaStreams.State.ERROR) System.exit(1);
      if (streams.state() != KafkaStreams.State.RUNNING) continue;
      StringBuilder rows = new StringBuilder();
      long counted = 0;
      var query = StoreQueryParameters.fromNameAndType("counts", QueryableStoreTypes.<String, Long>keyValueStore());
      try (var all = streams.store(query).all()) {
        while (all.hasNext()) {
          KeyValue<String, Long> row = all.next();
          counted += row.value;
          rows.append(row.key).append(' ').append(row.value).append('\n');
        }
      } catch (InvalidStateStoreException e) {  // a rebalance began after the check of the state
        System.err.println(e);
        continue;
      }
      if (counted < total) continue;
      streams.close(Duration.ofSeconds(30));
      System.out.print(rows);
      return;
    }
  }
}
