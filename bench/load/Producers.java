import java.util.Map;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Producers BROKERS TOPIC COUNT: runs that many producers with Kafka's default settings at full speed. Answers each
 * line of its input with the bytes acknowledged and the records failed so far, and ends with that input.
 */
public class Producers {
  private static final int RECORD_BYTES = 1000;
  private static final LongAdder ACKNOWLEDGED = new LongAdder();
  private static final LongAdder FAILED = new LongAdder();

  public static void main(String[] args) {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    for (int i = 0; i < Integer.parseInt(args[2]); i++) {
      new Thread(() -> produce(args[0], args[1])).start();
    }
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); input.nextLine()) {
      System.out.println(ACKNOWLEDGED.sum() * RECORD_BYTES + " " + FAILED.sum());
    }
    Runtime.getRuntime().halt(0);
  }

  private static void produce(String brokers, String topic) {
    byte[] value = new byte[RECORD_BYTES];
    new Random(1).nextBytes(value);
    Map<String, Object> settings = Map.of("bootstrap.servers", brokers);
    var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    while (true) {
      producer.send(new ProducerRecord<>(topic, value), (where, error) -> (error == null ? ACKNOWLEDGED : FAILED).increment());
    }
  }
}
