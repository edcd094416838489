import java.util.*;
import java.util.function.Consumer;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.server.config.DynamicConfig;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Prints every key of Apache Kafka with its verdict on special values. With the jars of a Kafka release in JARS:
 *
 * <pre>java -cp 'JARS/*' KafkaVerdicts.java VERSION > kafka_verdicts.tsv</pre>
 */
public class KafkaVerdicts {
  static final List<String> VALUES = List.of("", "-2", "-1", "0", "1", "32768", "2147483647", "2147483648",
      "9223372036854775807", "9223372036854775808", "0.5", "1d", "0x10", "+-1", "True");
  static final Map<String, String> NODE = Map.of("process.roles", "broker,controller", "node.id", "1",
      "listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093",
      "controller.listener.names", "CONTROLLER", "controller.quorum.bootstrap.servers", "localhost:9093");

  static KafkaConfig node(Map<String, String> settings) {
    Properties all = new Properties();
    all.putAll(NODE);
    all.putAll(settings);
    return KafkaConfig.fromProps(all, false);
  }

  static boolean passes(Runnable check) {
    try {
      check.run();
      return true;
    } catch (RuntimeException refused) {
      return false;
    }
  }

  static void print(String kind, Map<String, ConfigDef.ConfigKey> keys, Consumer<Map<String, String>> checkAll) {
    for (ConfigDef.ConfigKey key : new TreeMap<>(keys).values()) {
      StringBuilder verdicts = new StringBuilder();
      for (String value : VALUES) {
        boolean alone = passes(() -> {
          Object parsed = ConfigDef.parseType(key.name, value, key.type);
          if (key.validator != null) key.validator.ensureValid(key.name, parsed);
        });
        verdicts.append(!alone ? 'n' : passes(() -> checkAll.accept(Map.of(key.name, value))) ? 'y' : 'x');
      }
      System.out.println(String.join("\t", kind, key.name, verdicts));
    }
  }

  public static void main(String[] args) {
    KafkaConfig plain = node(Map.of());
    System.out.println("# Written by KafkaVerdicts.java with Apache Kafka " + args[0] + ". One letter for each value:");
    System.out.println("# y: accepted, n: refused by the key's definition, x: refused by a later check, such as one against other keys.");
    System.out.println("values\t" + String.join(",", VALUES));
    Map<String, ConfigDef.ConfigKey> broker = new HashMap<>(DynamicConfig.Broker.configKeys());
    broker.putAll(KafkaConfig.configDef().configKeys());
    print("broker", broker, KafkaVerdicts::node);
    print("topic", LogConfig.configKeys(), LogConfig::validate);
    print("group", GroupConfig.CONFIG_DEF.configKeys(),
        settings -> GroupConfig.validate(settings, plain.groupCoordinatorConfig(), plain.shareGroupConfig()));
    print("client_metrics", ClientMetricsConfigs.configDef().configKeys(), settings -> ClientMetricsConfigs.validate("name", settings));
  }
}
