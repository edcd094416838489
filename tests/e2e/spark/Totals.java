import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

/** Totals BOOTSTRAP INPUT OUTPUT CHECKPOINTS: adds up the values of each key, up to the input's present end, and writes each new sum. */
public class Totals {
  public static void main(String[] args) throws Exception {
    SparkSession spark = SparkSession.builder().master("local[2]").config("spark.ui.enabled", false)
        .config("spark.driver.host", "127.0.0.1").config("spark.sql.shuffle.partitions", 1).getOrCreate();
    spark.readStream().format("kafka").option("kafka.bootstrap.servers", args[0]).option("subscribe", args[1])
        .option("kafka.isolation.level", "read_committed").option("startingOffsets", "earliest").load()
        .createOrReplaceTempView("input");
    spark.sql("SELECT key, CAST(SUM(CAST(CAST(value AS STRING) AS BIGINT)) AS STRING) AS value FROM input GROUP BY key")
        .writeStream().format("kafka").option("kafka.bootstrap.servers", args[0]).option("topic", args[2])
        .option("checkpointLocation", args[3]).outputMode("update").trigger(Trigger.AvailableNow()).start().awaitTermination();
    spark.stop();
  }
}
