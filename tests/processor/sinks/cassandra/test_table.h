#pragma once
#include "processor/sql/binders/binder.h"

namespace weir::processor::cassandra {

/// A table of Cassandra with these columns, as a job writes it.
inline Result<Table> test_table(const std::string& columns, const std::string& options, const std::string& key = "",
                                Dialect dialect = kNewestDialect) {
  TRY_ASSIGN(const CompiledJob job,
             compile("CREATE TABLE s (" + columns +
                         ") WITH ('connector' = 'kafka', 'topic' = 's', 'format' = 'json');"
                         "CREATE TABLE t (" +
                         columns + (key.empty() ? "" : ", PRIMARY KEY (" + key + ") NOT ENFORCED") +
                         ") WITH ('connector' = 'cassandra', 'keyspace' = 'KS', 'table-name' = 't', " + options +
                         "); INSERT INTO t SELECT * FROM s;",
                     dialect));
  return job.outputs[0].table;
}

}  // namespace weir::processor::cassandra
