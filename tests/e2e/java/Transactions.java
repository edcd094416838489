import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** The scenario of ../transactions_test.py, with only those methods that the clients from 2.8 on have. */
public class Transactions {
  public static void main(String[] args) throws Exception {
    String bootstrap = args[0], topic = args[1];
    Set<TopicPartition> partitions = new HashSet<>();
    for (int p = 0; p < 3; p++) partitions.add(new TopicPartition(topic, p));
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "transactional.id", topic);
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      long offset = 0;
      for (String value : List.of("committed", "aborted", "last")) {
        producer.beginTransaction();
        for (TopicPartition p : partitions) producer.send(new ProducerRecord<>(topic, p.partition(), null, value)).get();
        var offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(++offset));
        if (!value.equals("last")) producer.sendOffsetsToTransaction(offsets, new ConsumerGroupMetadata(topic));
        if (value.equals("aborted")) producer.abortTransaction();
        else producer.commitTransaction();
      }
    }
    config = Map.of("bootstrap.servers", bootstrap, "group.id", topic + "-reader", "isolation.level", "read_committed",
        "auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (!partitions.isEmpty()) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          System.out.println(record.partition() + " " + record.value());
          if (record.value().equals("last")) partitions.remove(new TopicPartition(topic, record.partition()));
        }
      }
    }
  }
}
