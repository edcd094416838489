import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Producers BROKERS TOPIC COUNT: runs that many producers with Kafka's default settings at full speed. Answers each
 * line of its input with the bytes acknowledged so far, the records failed, and the bytes of each producer. It ends
 * with that input.
 */
public class Producers {
  private static final int RECORD_BYTES = 1000;
  private static final LongAdder FAILED = new LongAdder();

  public static void main(String[] args) {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    List<LongAdder> acknowledged = Stream.generate(LongAdder::new).limit(Integer.parseInt(args[2])).toList();
    for (LongAdder records : acknowledged) {
      new Thread(() -> produce(args[0], args[1], records)).start();
    }
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); input.nextLine()) {
      long total = 0;
      StringBuilder each = new StringBuilder();
      for (LongAdder records : acknowledged) {
        long bytes = records.sum() * RECORD_BYTES;
        total += bytes;
        each.append(' ').append(bytes);
      }
      System.out.println(total + " " + FAILED.sum() + each);
    }
    Runtime.getRuntime().halt(0);
  }

  private static void produce(String brokers, String topic, LongAdder acknowledged) {
    byte[] value = new byte[RECORD_BYTES];
    new Random(1).nextBytes(value);
    Map<String, Object> settings = Map.of("bootstrap.servers", brokers);
    var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    while (true) {
      producer.send(new ProducerRecord<>(topic, value), (where, error) -> (error == null ? acknowledged : FAILED).increment());
    }
  }
}
