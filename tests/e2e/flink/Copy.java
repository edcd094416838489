import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Copy BOOTSTRAP INPUT OUTPUT: copies values exactly once, until it is killed. The value "fail" makes the job fail the
 * first time, so that it goes back to its last checkpoint and has to abort what it has written since.
 */
public class Copy {
  private static final AtomicBoolean FAILED = new AtomicBoolean();

  public static void main(String[] args) throws Exception {
    Configuration config = new Configuration();
    config.set(RestartStrategyOptions.RESTART_STRATEGY, "fixed-delay");
    config.set(RestartStrategyOptions.RESTART_STRATEGY_FIXED_DELAY_ATTEMPTS, 1000);
    config.set(RestartStrategyOptions.RESTART_STRATEGY_FIXED_DELAY_DELAY, Duration.ofMillis(200));
    StreamExecutionEnvironment env = StreamExecutionEnvironment.createLocalEnvironment(2, config);
    env.enableCheckpointing(500);
    KafkaSource<String> source = KafkaSource.<String>builder().setBootstrapServers(args[0]).setTopics(args[1])
        .setGroupId("flink").setValueOnlyDeserializer(new SimpleStringSchema()).build();
    KafkaSink<String> sink = KafkaSink.<String>builder().setBootstrapServers(args[0])
        .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder().setTopic(args[2])
            .setValueSerializationSchema(new SimpleStringSchema()).build())
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix("flink")
        .setProperty("transaction.timeout.ms", "600000").build();
    env.fromSource(source, WatermarkStrategy.noWatermarks(), "input").map(Copy::failOnce).sinkTo(sink);
    env.execute();
  }

  private static String failOnce(String value) {
    if (value.equals("fail") && !FAILED.getAndSet(true)) {
      System.out.println("failing on purpose");
      throw new IllegalStateException(value);
    }
    return value;
  }
}
