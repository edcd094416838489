import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.table.gateway.SqlGateway;
import org.apache.flink.table.gateway.service.context.DefaultContext;
import org.apache.flink.table.gateway.service.session.SessionManager;

/** Gateway GATEWAY-PORT JOBMANAGER-PORT SLOTS: a Flink session cluster and its SQL Gateway on the loopback interface, until stdin closes. */
public class Gateway {
  public static void main(String[] args) throws Exception {
    Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    Map<String, String> settings = new HashMap<>(Map.of("sql-gateway.endpoint.rest.port", args[0], "rest.port", args[1],
        "execution.target", "remote", "heartbeat.timeout", "10 min"));
    for (String key : List.of("sql-gateway.endpoint.rest.address", "sql-gateway.endpoint.rest.bind-address", "rest.address", "rest.bind-address",
        "jobmanager.rpc.address", "jobmanager.bind-host", "taskmanager.host", "taskmanager.bind-host")) {
      settings.put(key, "127.0.0.1");
    }
    Configuration config = Configuration.fromMap(settings);
    new MiniCluster(new MiniClusterConfiguration.Builder().setConfiguration(config).setNumSlotsPerTaskManager(Integer.parseInt(args[2])).build()).start();
    new SqlGateway(config, SessionManager.create(new DefaultContext(config, List.of()))).start();
    System.in.read();
    Runtime.getRuntime().halt(0);
  }
}
