import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.regex.Pattern;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.eventtime.*;
import org.apache.flink.api.common.serialization.*;
import org.apache.flink.client.deployment.executors.PipelineExecutorUtils;
import org.apache.flink.configuration.*;
import org.apache.flink.metrics.MetricGroup;
import org.apache.flink.runtime.minicluster.*;
import org.apache.flink.streaming.api.datastream.*;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.legacy.RichSinkFunction;
import org.apache.flink.streaming.api.functions.sink.legacy.SinkFunction;
import org.apache.flink.streaming.api.functions.source.legacy.RichSourceFunction;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.table.api.*;
import org.apache.flink.table.api.bridge.java.*;
import org.apache.flink.table.connector.*;
import org.apache.flink.table.connector.format.*;
import org.apache.flink.table.connector.sink.*;
import org.apache.flink.table.connector.source.*;
import org.apache.flink.table.connector.source.abilities.*;
import org.apache.flink.table.data.*;
import org.apache.flink.table.data.utils.JoinedRowData;
import org.apache.flink.table.factories.*;
import org.apache.flink.table.types.DataType;
import org.apache.flink.types.RowKind;
import org.apache.flink.util.Collector;
import org.apache.flink.util.clock.*;

/**
 * Fills in the rows of *.test files (see ../README.md) with those that Flink gives. One JVM and one cluster run all
 * queries. The connectors `kafka` and `upsert-kafka` are replaced by ones that read the file's input and keep the rows
 * in memory; everything else, formats included, is Flink's. As with 'scan.watermark.emit.strategy' = 'on-event', the
 * watermark of a partition moves with every record.
 */
public class FlinkCases {
    /** The topics of one query. */
    static class Topics {
        /** By topic: the records of each partition. */
        final Map<String, List<List<byte[]>>> inputs;
        /** By topic: the rows, or by key those that were not deleted. */
        final Map<String, List<String>> appended = new ConcurrentHashMap<>();
        final Map<String, Map<String, String>> upserted = new ConcurrentHashMap<>();

        Topics(Map<String, List<List<byte[]>>> inputs) { this.inputs = inputs; }
    }

    static final Map<Integer, Topics> running = new ConcurrentHashMap<>();
    /** The query that this thread compiles: the tables that it creates belong to it. */
    static final ThreadLocal<Integer> compiling = new ThreadLocal<>();

    static class Replay extends RichSourceFunction<RowData> {
        final int query = compiling.get();
        final String topic;
        final DeserializationSchema<RowData> format;
        final WatermarkStrategy<RowData> strategy;
        final List<String> metadata;

        Replay(String topic, DeserializationSchema<RowData> format, WatermarkStrategy<RowData> strategy, List<String> metadata) {
            this.topic = topic;
            this.format = format;
            this.strategy = strategy;
            this.metadata = metadata;
        }

        static class Partition implements WatermarkOutput {
            Iterator<byte[]> records;
            WatermarkGenerator<RowData> generator;
            long watermark = Long.MIN_VALUE, offset = 0;

            @Override public void emitWatermark(org.apache.flink.api.common.eventtime.Watermark w) { watermark = Math.max(watermark, w.getTimestamp()); }
            @Override public void markIdle() {}
            @Override public void markActive() {}
        }

        /** The partitions take turns; one that has ended leaves the minimum. */
        @Override public void run(SourceContext<RowData> out) throws Exception {
            format.open(RuntimeContextInitializationContextAdapters.deserializationAdapter(getRuntimeContext()));
            List<Partition> open = new ArrayList<>();
            List<List<byte[]>> records = running.get(query).inputs.getOrDefault(topic, List.of());
            for (int p = 0; p < records.size(); ++p) {
                Partition partition = new Partition();
                partition.records = records.get(p).iterator();
                if (strategy != null) partition.generator = strategy.createWatermarkGenerator(new WatermarkGeneratorSupplier.Context() {
                    @Override public MetricGroup getMetricGroup() { return getRuntimeContext().getMetricGroup(); }
                    @Override public RelativeClock getInputActivityClock() { return SystemClock.getInstance(); }
                });
                open.add(partition);
            }
            List<Partition> all = new ArrayList<>(open);
            long sent = Long.MIN_VALUE;
            while (!open.isEmpty()) {
                for (Partition p : new ArrayList<>(open)) {
                    if (!p.records.hasNext()) {
                        open.remove(p);
                        continue;
                    }
                    format.deserialize(p.records.next(), new Collector<RowData>() {
                        @Override public void collect(RowData row) {
                            RowData full = metadata.isEmpty() ? row : new JoinedRowData(row.getRowKind(), row, metadata(all.indexOf(p), p.offset));
                            out.collect(full);
                            if (p.generator == null) return;
                            p.generator.onEvent(full, Long.MIN_VALUE, p);
                            p.generator.onPeriodicEmit(p);
                        }
                        @Override public void close() {}
                    });
                    ++p.offset;
                    long least = open.stream().mapToLong(o -> o.watermark).min().getAsLong();
                    if (least > sent) out.emitWatermark(new Watermark(sent = least));
                }
            }
        }

        RowData metadata(int partition, long offset) {
            GenericRowData row = new GenericRowData(metadata.size());
            for (int i = 0; i < metadata.size(); ++i)
                row.setField(i, metadata.get(i).equals("partition") ? (Object) partition : (Object) offset);
            return row;
        }

        @Override public void cancel() {}
    }

    static class Source implements ScanTableSource, SupportsWatermarkPushDown, SupportsReadingMetadata {
        String topic;
        DecodingFormat<DeserializationSchema<RowData>> format;
        DataType physical, produced;
        WatermarkStrategy<RowData> strategy;
        List<String> metadata = List.of();

        @Override public ChangelogMode getChangelogMode() { return format.getChangelogMode(); }
        @Override public void applyWatermark(WatermarkStrategy<RowData> s) { strategy = s; }
        @Override public Map<String, DataType> listReadableMetadata() {
            Map<String, DataType> m = new LinkedHashMap<>();
            m.put("partition", DataTypes.INT().notNull());
            m.put("offset", DataTypes.BIGINT().notNull());
            return m;
        }
        @Override public void applyReadableMetadata(List<String> keys, DataType type) { metadata = keys; produced = type; }
        @Override public DynamicTableSource copy() {
            Source s = new Source();
            s.topic = topic; s.format = format; s.physical = physical; s.produced = produced; s.strategy = strategy; s.metadata = metadata;
            return s;
        }
        @Override public String asSummaryString() { return "replay"; }
        @Override public ScanRuntimeProvider getScanRuntimeProvider(ScanContext context) {
            var replay = new Replay(topic, format.createRuntimeDecoder(context, physical), strategy, new ArrayList<>(metadata));
            var type = context.<RowData>createTypeInformation(produced);
            return new DataStreamScanProvider() {
                @Override public DataStream<RowData> produceDataStream(ProviderContext c, StreamExecutionEnvironment env) {
                    return env.addSource(replay, "source", type);
                }
                @Override public boolean isBounded() { return false; }
            };
        }
    }

    static class Keep extends RichSinkFunction<RowData> {
        final int query = compiling.get();
        final String topic;
        final SerializationSchema<RowData> value, key;
        final RowData.FieldGetter[] keyFields;

        Keep(String topic, SerializationSchema<RowData> value, SerializationSchema<RowData> key, RowData.FieldGetter[] keyFields) {
            this.topic = topic;
            this.value = value;
            this.key = key;
            this.keyFields = keyFields;
        }

        @Override public void open(org.apache.flink.api.common.functions.OpenContext c) throws Exception {
            value.open(RuntimeContextInitializationContextAdapters.serializationAdapter(getRuntimeContext()));
            if (key != null) key.open(RuntimeContextInitializationContextAdapters.serializationAdapter(getRuntimeContext()));
        }

        @Override public void invoke(RowData row, SinkFunction.Context c) {
            RowKind kind = row.getRowKind();
            if (key != null) row.setRowKind(RowKind.INSERT);
            String text = withoutEscapes(new String(value.serialize(row), StandardCharsets.UTF_8));
            Topics topics = running.get(query);
            if (key == null) {
                topics.appended.computeIfAbsent(topic, t -> Collections.synchronizedList(new ArrayList<>())).add(text);
                return;
            }
            GenericRowData k = new GenericRowData(keyFields.length);
            for (int i = 0; i < keyFields.length; ++i) k.setField(i, keyFields[i].getFieldOrNull(row));
            var rows = topics.upserted.computeIfAbsent(topic, t -> Collections.synchronizedMap(new HashMap<>()));
            String name = new String(key.serialize(k), StandardCharsets.UTF_8);
            if (kind == RowKind.INSERT || kind == RowKind.UPDATE_AFTER) rows.put(name, text);
            else rows.remove(name);
        }
    }

    /** Jackson escapes characters beyond U+FFFF. */
    static String withoutEscapes(String json) {
        return Pattern.compile("\\\\u(D[89AB]..)\\\\u(D[C-F]..)").matcher(json).replaceAll(
                m -> "" + (char) Integer.parseInt(m.group(1), 16) + (char) Integer.parseInt(m.group(2), 16));
    }

    public static class Kafka implements DynamicTableSourceFactory, DynamicTableSinkFactory {
        static final ConfigOption<String> TOPIC = ConfigOptions.key("topic").stringType().noDefaultValue();

        @Override public String factoryIdentifier() { return "kafka"; }
        @Override public Set<ConfigOption<?>> requiredOptions() { return Set.of(TOPIC, FactoryUtil.FORMAT); }
        @Override public Set<ConfigOption<?>> optionalOptions() { return Set.of(); }

        @Override public DynamicTableSource createDynamicTableSource(Context context) {
            var helper = FactoryUtil.createTableFactoryHelper(this, context);
            Source s = new Source();
            s.topic = helper.getOptions().get(TOPIC);
            s.format = helper.discoverDecodingFormat(DeserializationFormatFactory.class, FactoryUtil.FORMAT);
            s.physical = s.produced = context.getPhysicalRowDataType();
            return s;
        }

        @Override public DynamicTableSink createDynamicTableSink(Context context) {
            var helper = FactoryUtil.createTableFactoryHelper(this, context);
            String topic = helper.getOptions().get(TOPIC);
            EncodingFormat<SerializationSchema<RowData>> format = helper.discoverEncodingFormat(SerializationFormatFactory.class, FactoryUtil.FORMAT);
            return new Sink(topic, format, context.getPhysicalRowDataType(), upsert() ? context.getPrimaryKeyIndexes() : null);
        }

        boolean upsert() { return false; }
    }

    public static class UpsertKafka extends Kafka {
        static final ConfigOption<String> VALUE_FORMAT = ConfigOptions.key("value.format").stringType().noDefaultValue();
        @Override public String factoryIdentifier() { return "upsert-kafka"; }
        @Override public Set<ConfigOption<?>> requiredOptions() { return Set.of(TOPIC); }
        @Override boolean upsert() { return true; }
        @Override public DynamicTableSink createDynamicTableSink(Context context) {
            var helper = FactoryUtil.createTableFactoryHelper(this, context);
            EncodingFormat<SerializationSchema<RowData>> format = helper.discoverEncodingFormat(SerializationFormatFactory.class, VALUE_FORMAT);
            return new Sink(helper.getOptions().get(TOPIC), format, context.getPhysicalRowDataType(), context.getPrimaryKeyIndexes());
        }
    }

    record Sink(String topic, EncodingFormat<SerializationSchema<RowData>> format, DataType type, int[] key) implements DynamicTableSink {
        @Override public ChangelogMode getChangelogMode(ChangelogMode requested) {
            return key == null ? format.getChangelogMode() : ChangelogMode.upsert();
        }
        @Override public DynamicTableSink copy() { return this; }
        @Override public String asSummaryString() { return "keep"; }
        @Override public SinkRuntimeProvider getSinkRuntimeProvider(Context context) {
            RowData.FieldGetter[] fields = new RowData.FieldGetter[key == null ? 0 : key.length];
            for (int i = 0; i < fields.length; ++i)
                fields[i] = RowData.createFieldGetter(type.getLogicalType().getChildren().get(key[i]), key[i]);
            var keep = new Keep(topic, format.createRuntimeEncoder(context, type),
                    key == null ? null : format.createRuntimeEncoder(context, Projection.of(key).project(type)), fields);
            return new DataStreamSinkProvider() {
                @Override public DataStreamSink<?> consumeDataStream(ProviderContext c, DataStream<RowData> rows) {
                    return rows.addSink(keep).setParallelism(1);
                }
            };
        }
    }

    /** Splits at ';' outside quotes and comments. */
    static List<String> statements(String script) {
        List<String> out = new ArrayList<>();
        StringBuilder b = new StringBuilder();
        char quote = 0;
        for (int i = 0; i < script.length(); ++i) {
            char c = script.charAt(i);
            if (quote == 0 && c == '-' && script.startsWith("--", i)) {
                while (i < script.length() && script.charAt(i) != '\n') ++i;
                b.append('\n');
            } else if (quote == 0 && c == ';') {
                out.add(b.toString().strip());
                b.setLength(0);
            } else {
                if (quote == 0 && (c == '\'' || c == '`')) quote = c;
                else if (c == quote) quote = 0;
                b.append(c);
            }
        }
        out.add(b.toString().strip());
        out.removeIf(String::isEmpty);
        return out;
    }

    static void run(MiniCluster cluster, String script) throws Exception {
        Configuration c = new Configuration();
        c.setString("parallelism.default", "1");
        c.setString("table.local-time-zone", "UTC");
        c.setString("table.optimizer.agg-phase-strategy", "ONE_PHASE");
        c.setString("pipeline.auto-watermark-interval", "0 ms");
        List<String> inserts = new ArrayList<>(), others = new ArrayList<>();
        for (String s : statements(script)) {
            String upper = s.toUpperCase(Locale.ROOT);
            if (upper.startsWith("SET ")) {
                String[] kv = s.substring(4).split("=", 2);
                c.setString(kv[0].strip().replace("'", ""), kv[1].strip().replace("'", ""));
            } else if (upper.startsWith("INSERT")) {
                inserts.add(s);
            } else if (!upper.startsWith("BEGIN") && !upper.equals("END")) {
                others.add(s);
            }
        }
        var env = new StreamExecutionEnvironment(c);
        var t = StreamTableEnvironment.create(env, EnvironmentSettings.newInstance().inStreamingMode().withConfiguration(c).build());
        for (String s : others) t.executeSql(s);
        StreamStatementSet set = t.createStatementSet();
        for (String s : inserts) set.addInsertSql(s);
        set.attachAsDataStream();
        JobID id = cluster.submitJob(PipelineExecutorUtils.getStreamGraph(env.getStreamGraph(), c)).get().getJobID();
        cluster.requestJobResult(id).get().toJobExecutionResult(FlinkCases.class.getClassLoader());
    }

    static String reason(Throwable e) {
        Throwable last = e;
        while (last.getCause() != null && last.getCause() != last) last = last.getCause();
        String text = (last.getClass().getSimpleName() + ": " + last.getMessage()).replaceAll("\\s+", " ");
        return text.substring(0, Math.min(300, text.length()));
    }

    /** What follows a query in its file. */
    static String answer(MiniCluster cluster, String script, Map<String, List<List<byte[]>>> inputs, int query) {
        StringBuilder out = new StringBuilder();
        Topics topics = new Topics(inputs);
        running.put(query, topics);
        compiling.set(query);
        try {
            run(cluster, script);
            TreeMap<String, Collection<String>> all = new TreeMap<>(topics.appended);
            topics.upserted.forEach((topic, rows) -> all.put(topic, rows.values()));
            if (all.isEmpty()) out.append("#rows out\n");
            all.forEach((topic, rows) -> {
                out.append("#rows ").append(topic).append('\n');
                rows.stream().sorted((a, b) -> Arrays.compareUnsigned(a.getBytes(StandardCharsets.UTF_8), b.getBytes(StandardCharsets.UTF_8)))
                        .forEach(r -> out.append(r).append('\n'));
            });
        } catch (Throwable e) {
            out.append("#error ").append(reason(e)).append('\n');
            if (System.getenv("TRACE") != null) e.printStackTrace();
        }
        running.remove(query);
        return out.toString();
    }

    static void fill(MiniCluster cluster, ExecutorService threads, Path file) throws Exception {
        Map<String, List<List<byte[]>>> inputs = new HashMap<>();
        StringBuilder head = new StringBuilder(), tables = new StringBuilder(), query = null;
        List<StringBuilder> queries = new ArrayList<>();
        List<byte[]> input = null;
        boolean inTables = false, inRows = false;
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith("#")) {
                inTables = line.startsWith("#tables");
                inRows = line.startsWith("#rows") || line.startsWith("#error");
                input = null;
                if (line.startsWith("#query")) queries.add(query = new StringBuilder());
                if (line.startsWith("#input")) inputs.computeIfAbsent(line.split(" ")[1], k -> new ArrayList<>()).add(input = new ArrayList<>());
            } else if (inTables) {
                tables.append(line).append('\n');
            } else if (input != null) {
                input.add(line.getBytes(StandardCharsets.UTF_8));
            }
            if (!inRows) (query == null ? head : query).append(line).append('\n');
        }
        List<Future<String>> answers = new ArrayList<>();
        for (StringBuilder q : queries) {
            int number = next++;
            answers.add(threads.submit(() -> answer(cluster, tables + q.substring(q.indexOf("\n") + 1), inputs, number)));
        }
        for (int i = 0; i < queries.size(); ++i) head.append(queries.get(i)).append(answers.get(i).get());
        Files.writeString(file, head);
    }

    static int next = 0;

    static final int THREADS = 6;

    /** Arguments: files, which are rewritten; `-` reads further names from the standard input. */
    public static void main(String[] args) throws Exception {
        Configuration c = new Configuration();
        c.setString("rest.port", "0");
        c.setString("taskmanager.memory.managed.size", "64 mb");
        c.setString("taskmanager.memory.network.min", "32 mb");
        c.setString("taskmanager.memory.network.max", "32 mb");
        c.setString("jobmanager.execution.failover-strategy", "full");
        PrintStream log = System.out;
        try (MiniCluster cluster = new MiniCluster(new MiniClusterConfiguration.Builder()
                .setConfiguration(c).setNumTaskManagers(1).setNumSlotsPerTaskManager(THREADS).withRandomPorts().build())) {
            cluster.start();
            ExecutorService threads = Executors.newFixedThreadPool(THREADS);
            Iterator<String> names = List.of(args).iterator();
            var more = new Scanner(System.in);
            while (names.hasNext()) {
                String a = names.next();
                if (a.equals("-")) {
                    names = more.tokens().iterator();
                    continue;
                }
                fill(cluster, threads, Path.of(a));
                log.println(a);
            }
        }
        System.exit(0);
    }
}
