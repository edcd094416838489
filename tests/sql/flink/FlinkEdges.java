import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import org.apache.calcite.rel.core.Project;
import org.apache.flink.api.common.functions.*;
import org.apache.flink.api.common.functions.util.*;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.formats.common.TimestampFormat;
import org.apache.flink.formats.csv.CsvRowDataDeserializationSchema;
import org.apache.flink.formats.json.*;
import org.apache.flink.table.api.*;
import org.apache.flink.table.data.*;
import org.apache.flink.table.planner.calcite.FlinkTypeFactory;
import org.apache.flink.table.planner.codegen.CalcCodeGenerator$;
import org.apache.flink.table.planner.operations.PlannerQueryOperation;
import org.apache.flink.table.runtime.typeutils.InternalTypeInfo;
import org.apache.flink.table.types.logical.RowType;
import scala.collection.JavaConverters;

/**
 * Adds Flink's results to a file of ../edges/generate.py. A job would end at the first value that fails, so there is
 * none: Flink's planner generates the code of each expression, and that code is called for one record at a time.
 */
public class FlinkEdges {
    static final ClassLoader LOADER = FlinkEdges.class.getClassLoader();
    /** Built-in functions ask their context for nothing but the class loader. */
    static final RuntimeContext CONTEXT = (RuntimeContext) Proxy.newProxyInstance(LOADER, new Class<?>[] {RuntimeContext.class},
            (self, method, arguments) -> method.getReturnType() == ClassLoader.class ? LOADER : null);

    final TableEnvironment tables = TableEnvironment.create(EnvironmentSettings.inStreamingMode());
    final List<byte[]> records = new ArrayList<>();
    RowType columns;
    DeserializationSchema<RowData> reader;

    void declare(String format, String zone, String declaration) throws Exception {
        records.clear();
        tables.getConfig().set("table.local-time-zone", zone);
        tables.dropTemporaryTable("t");
        tables.executeSql("CREATE TEMPORARY TABLE t (" + declaration + ") WITH ('connector' = 'datagen')");
        columns = (RowType) tables.from("t").getResolvedSchema().toPhysicalRowDataType().getLogicalType();
        var type = InternalTypeInfo.of(columns);
        reader = format.equals("csv") ? new CsvRowDataDeserializationSchema.Builder(columns, type).build()
                : new JsonParserRowDataDeserializationSchema(columns, type, false, false, format.equals("json") ? TimestampFormat.SQL : TimestampFormat.ISO_8601);
        reader.open(null);
    }

    /** The type of the expression, and its value for each record. */
    @SuppressWarnings("unchecked")
    String evaluate(String expression) throws Exception {
        // Without the constant, Flink would generate no code for a bare column.
        var query = (PlannerQueryOperation) tables.sqlQuery("SELECT " + expression + " AS v, 0 AS z FROM t").getQueryOperation();
        var project = (Project) query.getCalciteTree();
        RowType result = FlinkTypeFactory.toLogicalRowType(project.getRowType());
        var function = (FlatMapFunction<RowData, RowData>) CalcCodeGenerator$.MODULE$.generateFunction(columns, "Edge", result, GenericRowData.class,
                JavaConverters.asScalaBuffer(project.getProjects()), scala.Option.empty(), tables.getConfig(), LOADER).newInstance(LOADER);
        FunctionUtils.setFunctionRuntimeContext(function, CONTEXT);
        FunctionUtils.openFunction(function, DefaultOpenContext.INSTANCE);
        var writer = new JsonRowDataSerializationSchema(result, TimestampFormat.SQL, JsonFormatOptions.MapNullKeyMode.FAIL, "null", false, false);
        writer.open(null);
        StringBuilder out = new StringBuilder(result.getTypeAt(0).asSummaryString());
        for (byte[] record : records) {
            out.append('\t');
            try {
                List<RowData> read = new ArrayList<>(), rows = new ArrayList<>();
                reader.deserialize(record, new ListCollector<>(read));
                function.flatMap(read.get(0), new ListCollector<>(rows));
                String row = FlinkCases.withoutEscapes(new String(writer.serialize(rows.get(0)), StandardCharsets.UTF_8));
                out.append(row, "{\"v\":".length(), row.lastIndexOf(",\"z\":"));
            } catch (Exception | AssertionError e) {
                out.append("fails");
            }
        }
        return out.toString();
    }

    /** The argument is the file, which is rewritten. An expression that has results keeps them. */
    public static void main(String[] args) throws Exception {
        Locale.setDefault(Locale.US);
        TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
        FlinkEdges flink = new FlinkEdges();
        List<String> out = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of(args[0]))) {
            String[] fields = line.split("\t", -1);
            if (fields[0].equals("table")) flink.declare(fields[1], fields[2], fields[3]);
            if (fields[0].equals("record")) flink.records.add(fields[1].getBytes(StandardCharsets.UTF_8));
            if (fields[0].equals("select") && fields.length == 2) {
                try {
                    line += "\t" + flink.evaluate(fields[1]);
                } catch (Exception | AssertionError e) {
                    line += "\trefused";
                    System.err.println("refused: " + fields[1] + ": " + FlinkCases.reason(e));
                }
            }
            out.add(line);
        }
        Files.write(Path.of(args[0]), out);
    }
}
