#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "processor/host/select/rows/unfit_record.h"
#include "processor/host/table/job_tables.h"
#include "processor/job/core/job_core.h"
#include "processor/plan/plan.h"
#include "processor/sink.h"
#include "processor/sql/session.h"
#include "processor/sql/syntax/table_names.h"

/// The tables that a SELECT gets from the cluster: those that jobs declare, and topics. A node finds them, for its own
/// queries and for `weir sql`.
namespace weir::processor::host {

struct ClusterTable {
  std::string name;
  bool assumed = false;  // it is a topic, and its columns are inferred
  std::string sql{};     // its CREATE statement
  int64_t sampled = 0;   // records
  std::string time_column{};
  std::vector<std::string> notes{};  // see TopicSample::Declaration
  template <class V>
  void fields(V& v) const {
    v.field("name", name).field("assumed", assumed).field("sql", sql).field("sampled", sampled);
    v.field("time_column", time_column).field("notes", notes);
  }
};

/// The answer to an Inquiry.
struct TableListing {
  std::vector<std::string> titles;
  std::vector<std::vector<std::string>> rows{};
  std::string row_json(size_t row) const;
};

/// A script, and what it lacks.
struct ClusterTables {
  static constexpr size_t kTopicsMax = 16;

  std::string sql;                     // see quote_topics()
  std::vector<ClusterTable> tables{};  // for SHOW TABLES all of them, without `sql`
  std::string problem{};               // why the script cannot run, with its position
  bool writes = false;                 // it is a job's, and so has to declare the tables itself
  bool only_describes = false;         // the `problem` is that it must not run; its tables may be described
  std::string unknown{};               // not a field: the table that `problem` is about, if it is missing
  template <class V>
  void fields(V& v) const {
    v.field("sql", sql).field("tables", tables).field("problem", problem).field("writes", writes);
    v.field("only_describes", only_describes);
  }

  /// Leaves the assumed tables without their declarations. `scripts` and `others`: see JobTables.
  static ClusterTables find(const std::string& sql, const std::vector<std::string>& scripts,
                            const std::set<std::string>& topics, const std::vector<OthersJob>& others = {});

  /// Sets `problem` if a table of a job uses a file or a secret. `weir sql` would take those from its own machine.
  void refuse_private_tables();

  /// Each ends with a line break.
  std::string declarations() const;
  processor::SqlSession::Script script() const;
  /// Errors: those of compile_any(), with their position in `sql`. `only_declares` is set if all that the script
  /// lacks is a query.
  Result<processor::CompiledJob> compile(bool* only_declares = nullptr) const;
  /// Null if the script declares that table itself.
  const ClusterTable* table(const std::string& name) const;
  /// `own` has the tables that `sql` declares. Errors: there is no such table.
  Result<TableListing> answer(const processor::Inquiry& inquiry, const processor::SqlSession& own) const;
  /// The script of a job that writes the rows of `query`, the compiled SELECT, to a topic.
  std::string as_job(const processor::CompiledJob& query) const;
};

/// The records that a query has read and not used. What is not data of an assumed table's kind, such as a line of
/// text among JSON objects, does not end the query.
class LeftOut {
 public:
  /// Makes the assumed tables of a compiled SELECT set such records aside, instead of converting their values.
  /// Tables with a topic for unreadable records do so, too.
  static void set_aside(const ClusterTables& tables, processor::CompiledJob& query);
  /// Whether an assumed table takes its fields from `value`, so that records which are not objects are rows without
  /// them.
  static bool mixes_text(const processor::Table& table);
  /// The sentence about the values that became NULL; empty if there were none.
  static std::string misfits_note(const processor::JobCore& core);
  /// Removes what was set aside from the rows that `core` has given.
  void take(const processor::JobCore& core, std::vector<processor::OutputRow>& rows);
  /// The first record without which the result would be wrong.
  const std::optional<UnfitRecord>& unfit() const { return unfit_; }
  /// "TOPIC/PARTITION/OFFSET: why"; empty if there was none.
  const std::string& first() const { return first_; }

 private:
  std::string first_;
  std::optional<UnfitRecord> unfit_;
};

}  // namespace weir::processor::host
