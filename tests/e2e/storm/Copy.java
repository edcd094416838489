import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.storm.LocalCluster;
import org.apache.storm.kafka.bolt.KafkaBolt;
import org.apache.storm.kafka.bolt.mapper.FieldNameBasedTupleToKafkaMapper;
import org.apache.storm.kafka.spout.KafkaSpout;
import org.apache.storm.kafka.spout.KafkaSpoutConfig;
import org.apache.storm.topology.TopologyBuilder;

/** Copy BROKERS FROM TO: copies a topic as the group "storm", until it is killed. */
public class Copy {
  public static void main(String[] args) throws Exception {
    var producer = new Properties();
    producer.putAll(Map.of("bootstrap.servers", args[0], "key.serializer", StringSerializer.class, "value.serializer", StringSerializer.class));
    var spout = KafkaSpoutConfig.builder(args[0], args[1]).setProp("group.id", "storm").setOffsetCommitPeriodMs(500).build();
    var bolt = new KafkaBolt<String, String>().withProducerProperties(producer).withTopicSelector(args[2])
        .withTupleToKafkaMapper(new FieldNameBasedTupleToKafkaMapper<>("key", "value"));
    var topology = new TopologyBuilder();
    topology.setSpout("read", new KafkaSpout<>(spout), 2);
    topology.setBolt("write", bolt).shuffleGrouping("read");
    new LocalCluster().submitTopology("copy", Map.of(), topology.createTopology());
    Thread.currentThread().join();
  }
}
