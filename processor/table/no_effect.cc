#include "processor/table/no_effect.h"

#include <fnmatch.h>

#include <algorithm>
#include <string>

#include "base/text/split.h"

namespace weir::processor {
namespace {

/// Checked against Flink 2.3, its connectors for Kafka and JDBC, pgJDBC 42, and Connector/J of MySQL and MariaDB.
constexpr NoEffect kWithoutEffect[] = {
    {.place = OptionPlace::any_table,
     .names = "scan.parallelism sink.parallelism source.parallelism",
     .reason = "'parallelism.default' sets the workers, and the rows do not depend on their number"},
    {.place = OptionPlace::any_table,
     .names =
         "scan.watermark.alignment.group scan.watermark.alignment.max-drift scan.watermark.alignment.update-interval",
     .reason = "a job always reads the partitions first that are behind in event time"},
    {.place = OptionPlace::kafka_table,
     .names = "sink.buffer-flush.max-rows sink.buffer-flush.interval",
     .reason = "it only sets how many changes Flink writes on the way to the same table"},
    {.place = OptionPlace::kafka_table,
     .names = "sink.transaction-naming-strategy",
     .reason = "a job writes each row once without transactions"},
    {.place = OptionPlace::kafka_client,
     .names = "sink.transactional-id-prefix properties.transaction.timeout.ms",
     .reason = "a job writes each row once without transactions",
     .noted = false},
    {.place = OptionPlace::kafka_client,
     .names =
         "properties.bootstrap.servers properties.client.id properties.client.id.prefix properties.security.protocol "
         "properties.sasl.* properties.ssl.*",
     .reason = "a job runs inside the cluster, and connects to no broker",
     .noted = false},
    {.place = OptionPlace::kafka_client,
     .names = "properties.*",
     .reason = "a job reads and writes the log itself, without a Kafka client"},
    {.place = OptionPlace::jdbc_table,
     .names = "driver compatible-mode",
     .reason = "'url' says which database it is, and Weir has its own clients"},
    {.place = OptionPlace::jdbc_table,
     .names = "sink.max-retries lookup.max-retries connection.max-retry-timeout",
     .reason = "a job waits until the database is back"},
    {.place = OptionPlace::jdbc_table,
     .names = "sink.buffer-flush.max-rows sink.buffer-flush.interval",
     .reason = "rows are written at once, up to 1,000 in a transaction"},
    {.place = OptionPlace::jdbc_table,
     .names = "scan.fetch-size scan.auto-commit",
     .reason = "one statement reads all rows as they arrive"},
    {.place = OptionPlace::jdbc_table,
     .names = "filter.handling.policy",
     .reason =
         "Weir evaluates WHERE itself, as Flink does with 'NEVER', so the database's collation does not apply to it"},
    {.place = OptionPlace::file_table,
     .names = "auto-compaction compaction.* sink.shuffle-by-partition.enable",
     .reason = "it only changes how Flink spreads the same rows over files"},
    {.place = OptionPlace::file_table,
     .names = "sink.partition-commit.policy.class* partition.time-extractor.class",
     .reason = "Flink reads it only with the kind 'custom', which Weir refuses"},
    {.place = OptionPlace::file_table,
     .names = "source.report-statistics",
     .reason = "it only informs Flink's optimizer"},
    {.place = OptionPlace::file_table,
     .names = "parquet.utc-timezone",
     .reason = "timestamps are written as Flink writes them with 'true', or on a machine in UTC"},
    {.place = OptionPlace::file_table,
     .names =
         "parquet.batch-size parquet.validation parquet.writer.version parquet.writer.max-padding "
         "parquet.page.write-checksum.enabled parquet.columnindex.truncate.length parquet.enable.summary-metadata "
         "parquet.summary.metadata.level parquet.page.value.count.threshold parquet.compression.codec.zstd.workers "
         "parquet.compression.codec.zstd.bufferPool.enabled parquet.bloom.filter.* parquet.page.size.* "
         "parquet.memory.* "
         "parquet.enable.dictionary#* parquet.size.statistics.*",
     .reason = "it only changes how Flink encodes and indexes the same values"},
    {.place = OptionPlace::print_table,
     .names = "standard-error",
     .reason = "a node has one log, on its standard error"},
    {.place = OptionPlace::format,
     .names = "*json.map-null-key.mode *json.map-null-key.literal",
     .reason = "no MAP has a NULL key, because the function that would make one fails the job"},
    {.place = OptionPlace::format,
     .names = "*avro.codec",
     .reason = "it belongs to Avro files, and Flink does not apply it to records either"},
    {.place = OptionPlace::format,
     .names = "*.ssl.keystore.password *.ssl.truststore.password",
     .reason = "the keys are in PEM files without a password",
     .noted = false},
    {.place = OptionPlace::format,
     .names = "*.properties.use.latest.version *.properties.use.schema.id *.properties.normalize.schemas "
              "*.properties.*subject.name.strategy *.properties.specific.avro.reader",
     .reason = "it belongs to Confluent's serializers, which Flink does not use either; 'subject' and 'schema' choose "
               "the schema"},
    {.place = OptionPlace::setting,
     .names = "execution.allow-client-job-configurations execution.attached execution.job- execution.program-config. "
              "execution.shutdown-on- execution.submit-failed-job-on-application-error execution.target "
              "execution.terminate-application- jobmanager. taskmanager. table.dml-sync table.resources.",
     .reason = "it says where and how Flink runs a job"},
    {.place = OptionPlace::setting,
     .names = "execution.restart-strategy restart-strategy",
     .reason = "a job continues by itself after an outage, and waits for `weir job resume` after an error"},
    {.place = OptionPlace::setting,
     .names = "execution.checkpointing. execution.async-state. execution.savepoint-restore-mode "
              "execution.savepoint.ignore-unclaimed-state execution.state-recovery.approximate-local-recovery "
              "execution.state-recovery.claim-mode execution.state-recovery.from-local "
              "execution.state-recovery.ignore-unclaimed-state execution.state-recovery.without-channel-state. state. "
              "table.exec.uid. table.exec.sink.upsert-materialize-strategy.",
     .reason = "it says how Flink stores and restores state; a job keeps its own in the cluster"},
    {.place = OptionPlace::setting,
     .names = "execution.max-parallelism execution.parallelism parallelism. table.exec.resource. "
              "table.exec.sink.keyed-shuffle",
     .reason = "'parallelism.default' sets the workers, and the rows do not depend on their number"},
    {.place = OptionPlace::setting,
     .names =
         "execution.batch execution.sort table.exec.disabled-operators table.exec.dynamic-filtering. "
         "table.exec.local-hash-agg. table.exec.operator-fusion-codegen. table.exec.sort.async-merge-enabled "
         "table.exec.sort.max-num-file-handles table.exec.spill-compression. table.exec.window-agg.buffer-size-limit",
     .reason = "it tunes Flink's batch mode"},
    {.place = OptionPlace::setting,
     .names = "table.exec.mini-batch. table.exec.deduplicate.",
     .reason = "it only sets how many changes Flink writes on the way to the same table"},
    {.place = OptionPlace::setting,
     .names =
         "execution.buffer-timeout pipeline. table.exec.async- table.exec.delta-join. "
         "table.exec.rank.topn-cache-size table.exec.simplify-operator-name-enabled table.exec.unbounded-over.version "
         "table.generated-code. table.optimizer.",
     .reason = "it changes how Flink computes the same rows"},
    {.place = OptionPlace::setting,
     .names = "execution.result-mode sql-client. table.display.",
     .reason = "it belongs to Flink's SQL client"},
    {.place = OptionPlace::setting,
     .names = "table.builtin- table.catalog- table.plan table.rtas-ctas.",
     .reason = "Weir has neither catalogs nor compiled plans"},
    {.place = OptionPlace::setting,
     .names = "table.dynamic-table-options.enabled table.exec.sink.require-on-conflict",
     .reason = "it only makes Flink refuse some scripts"},
    {.place = OptionPlace::setting,
     .names = "table.exec.emit.late-fire.delay",
     .reason = "Flink reads it only with 'table.exec.emit.late-fire.enabled', which Weir refuses"},
    {.place = OptionPlace::setting,
     .names = "table.exec.sink.rowtime-inserter",
     .reason = "records get their timestamps from METADATA columns, as with Flink's Kafka connector"},
    {.place = OptionPlace::setting,
     .names = "execution.max-idle-state-retention execution.min-idle-state-retention",
     .reason = "Flink 2 ignores it, too; state expires with 'table.exec.state.ttl'"},
    {.place = OptionPlace::setting,
     .names =
         "execution.current- execution.detached execution.max-table-result-rows execution.periodic-watermarks-interval "
         "execution.planner execution.time-characteristic table.exec.legacy-transformation-uids "
         "table.exec.shuffle-mode "
         "table.exec.topn.cache-size",
     .reason = "Flink 2 ignores it, too"},
    {.place = OptionPlace::setting,
     .names = "env.",
     .reason = "a job runs no Java; its time zone is 'table.local-time-zone', whatever user.timezone says"},
    {.place = OptionPlace::setting,
     .names = "akka. classloader. client. cluster. heartbeat. high-availability kubernetes. metrics. pekko. python."
              " rest. slot. slotmanager. web. yarn.",
     .reason = "it says where and how Flink runs a job"},
    {.place = OptionPlace::setting, .names = "table.exec.hive.", .reason = "Weir has no connector for Hive"},
    {.place = OptionPlace::postgres_url,
     .names =
         "reWriteBatchedInserts* prepareThreshold preparedStatementCache* defaultRowFetchSize adaptiveFetch* autosave "
         "cleanupSavepoints assumeMinServerVersion databaseMetadataCacheFields* disableColumnSanitiser",
     .reason = "it changes how the JDBC driver sends and fetches the same rows"},
    {.place = OptionPlace::postgres_url,
     .names = "tcpKeepAlive tcpNoDelay socketTimeout cancelSignalTimeout sendBufferSize receiveBufferSize "
              "hostRecheckSeconds",
     .reason = "it tunes the JDBC driver's sockets; the table's 'timeout' limits each statement"},
    {.place = OptionPlace::postgres_url,
     .names = "loggerLevel loggerFile logUnclosedConnections",
     .reason = "it belongs to the JDBC driver's log"},
    {.place = OptionPlace::postgres_url,
     .names =
         "useUnicode characterEncoding charSet autoReconnect allowMultiQueries rewriteBatchedStatements serverTimezone "
         "zeroDateTimeBehavior tinyInt1isBit",
     .reason = "PostgreSQL's JDBC driver ignores it, too"},
    {.place = OptionPlace::mysql_url,
     .names = "useUnicode characterEncoding characterSetResults connectionCollation clobCharacterEncoding "
              "customCharsetMapping detectCustomCollations",
     .reason = "text always travels as utf8mb4, so no character becomes `?`, and each column's collation applies"},
    {.place = OptionPlace::mysql_url,
     .names = "tinyInt1isBit transformedBitIsBoolean yearIsDateType blobsAreStrings functionsNeverReturnBlobs "
              "emptyStringsConvertToZero noDatetimeStringSync treatUtilDateAsTimestamp uuidAsString",
     .reason = "the declared type of a column says how its values are read"},
    {.place = OptionPlace::mysql_url,
     .names = "allowNanAndInf",
     .reason = "no column can hold NaN or infinity, so such a row is refused"},
    {.place = OptionPlace::mysql_url,
     .names = "*Interceptors propertiesTransform",
     .reason = "Weir runs no Java classes; if this one changes statements or rows, do that in the script"},
    {.place = OptionPlace::mysql_url,
     .names = "autoReconnect* maxReconnects initialTimeout failOverReadOnly retriesAllDown reconnectAtTxEnd",
     .reason = "a job waits until the database is back"},
    {.place = OptionPlace::mysql_url,
     .names = "autocommit transactionIsolation continueBatchOnError useAffectedRows",
     .reason = "a job reads committed rows, and writes in transactions of its own"},
    {.place = OptionPlace::mysql_url,
     .names =
         "rewriteBatchedStatements useBulkStmts* useServerPrepStmts cache* prepStmt* useCursorFetch defaultFetchSize "
         "useCompression useLocalSessionState useLocalTransactionState elideSetAutoCommits alwaysSendSetIsolation "
         "maintainTimeStats maxAllowedPacket allowMultiQueries",
     .reason = "it changes how the JDBC driver sends and fetches the same rows"},
    {.place = OptionPlace::mysql_url,
     .names = "socketTimeout netTimeoutForStreamingResults tcp* interactiveClient",
     .reason = "it tunes the JDBC driver's sockets; the table's 'timeout' limits each wait"},
    {.place = OptionPlace::mysql_url,
     .names = "nullCatalogMeansCurrent nullDatabaseMeansCurrent useInformationSchema useOldAliasMetadataBehavior "
              "databaseTerm"
              " useMysqlMetadata",
     .reason = "it changes the JDBC driver's descriptions of tables, which Flink's connector does not read"},
    {.place = OptionPlace::mysql_url,
     .names = "profileSQL logger logSlowQueries useUsageAdvisor gatherPerfMetrics dumpQueriesOnException "
              "connectionAttributes",
     .reason = "it belongs to the JDBC driver's log"},
    {.place = OptionPlace::mysql_url,
     .names = "allowLoadLocalInfile* allowLocalInfile allowUrlInLocalInfile",
     .reason = "the server never gets a local file"},
    {.place = OptionPlace::mysql_url,
     .names = "createDatabaseIfNotExist",
     .reason = "the table has to exist, and so does its database"},
    {.place = OptionPlace::mysql_url,
     .names = "useLegacyDatetimeCode useTimezone useJDBCCompliantTimezoneShift useGmtMillisForDatetimes "
              "noTimezoneConversionFor* autoDeserialize",
     .reason = "Connector/J 8 ignores it, too"},
};

bool covers_name(const NoEffect& entry, const std::string& name) {
  const int flags = entry.place == OptionPlace::mysql_url ? FNM_CASEFOLD : 0;
  const bool are_prefixes = entry.place == OptionPlace::setting;
  for (const std::string_view listed : split_at(entry.names, ' ')) {
    const std::string pattern = std::string(listed) + (are_prefixes ? "*" : "");
    if (::fnmatch(pattern.c_str(), name.c_str(), flags) == 0) return true;
  }
  return false;
}

}  // namespace

std::span<const NoEffect> options_without_effect() { return kWithoutEffect; }

const NoEffect* find_no_effect(OptionPlace place, std::string_view name) {
  const std::string text(name);
  for (const NoEffect& entry : kWithoutEffect)
    if (entry.place == place && covers_name(entry, text)) return &entry;
  return nullptr;
}

}  // namespace weir::processor
