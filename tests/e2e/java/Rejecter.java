import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Rejecter BOOTSTRAP GROUP TOPIC: a share consumer that treats each record as its key says, until it is killed. */
public class Rejecter {
  public static void main(String[] args) {
    Map<String, Object> settings = Map.of("bootstrap.servers", args[0], "group.id", args[1], "share.acknowledgement.mode", "explicit");
    try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(args[2]));
      while (true) {
        for (var record : consumer.poll(Duration.ofMillis(200))) consumer.acknowledge(record, AcknowledgeType.valueOf(record.key()));
        consumer.commitSync(Duration.ofSeconds(5));
      }
    }
  }
}
