// The connectors that are part of Flink itself.
#include "processor/sinks/connectors/connectors.h"
#include "processor/sql/options/file_table.h"
#include "processor/table/file_options.h"

namespace weir::processor {

OutsideConnector filesystem_connector() {
  OutsideConnector out{.name = "filesystem",
                       .text =
                           "[files](files.md) in a folder of the node that runs the job, or in S3, with Flink's "
                           "further options. Each row is written once. "
                           "CSV and JSON can also be [read](file-reads.md)",
                       .options = {{.name = "path",
                                    .text = "a folder that [jobs may use](#files), or `s3://BUCKET/PREFIX`",
                                    .required = true},
                                   {.name = "format",
                                    .text = "`json`, `csv` or [`parquet`](parquet.md)",
                                    .otherwise = "json",
                                    .values = {"json", "csv", "parquet"}}},
                       .refusal = file_columns_refusal,
                       .in_flink = true};
  // docs/use/files.md and docs/use/file-reads.md describe Flink's further options.
  for (const OutsideOption& o : file_sink_options())
    out.options.push_back(plain_option(o.name, o.text, o.form, o.values));
  for (const char* name : {"source.monitor-interval", "source.path.regex-pattern", "source.report-statistics"})
    out.options.push_back(plain_option(name, ""));
  return out;
}

OutsideConnector blackhole_connector() {
  return {.name = "blackhole",
          .text = "nowhere, as in Flink: for measuring a query without its output. It takes rows that change, too",
          .options = {},
          .takes_key = true,
          .has_address = false,
          .in_flink = true};
}

OutsideConnector print_connector() {
  return {.name = "print",
          .text = "the log of the node that runs the job, see [below](#printing-rows). It takes rows that change, too",
          .options = {{.name = "print-identifier", .text = "what each line begins with (default: the table's name)"},
                      {.name = "standard-error",
                       .text = "`true` or `false`: a node has one log, on its standard error",
                       .values = {"true", "false"}}},
          .takes_key = true,
          .has_address = false,
          .in_flink = true};
}

}  // namespace weir::processor
