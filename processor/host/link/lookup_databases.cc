#include "processor/host/link/lookup_databases.h"

#include "processor/host/link/table_copier.h"
#include "processor/outside_wait.h"
#include "processor/sinks/files/file_lookup.h"
#include "processor/sinks/jdbc_reader.h"

namespace weir::processor::host {

namespace {

class AwaitedDatabase final : public DatabaseReader {
 public:
  AwaitedDatabase(const Table& table, const FileAccess& access, const std::shared_ptr<const TimeZone>& zone,
                  MonoTime until, size_t bytes_max)
      : what_(service::JobWait::of(service::WaitKind::lookup, table.name)),
        until_(until),
        reader_(table.has_files() ? make_file_lookup(table, access, bytes_max, stop_.get_token())
                                  : make_database_reader(table, access, zone, stop_.get_token())) {}
  ~AwaitedDatabase() override { stop_.request_stop(); }

  Status look_up(const std::vector<std::string>& columns, std::span<const std::string> keys,
                 const TakeRow& take) override {
    if (mono_clock() > until_)
      return Error(ErrorCode::request_timed_out, "sql", "it takes too long here; use `weir sql`");
    const auto query = std::make_shared<Query>(Query{columns, {keys.begin(), keys.end()}});
    Status status;
    ask_outside(what_, [&] {
      status = run_aside([query, reader = reader_] { return query->run(*reader); });
      return !status && error_is_retriable(status.code()) ? status : Status();
    });
    if (!status) return status;
    broken_ = reader_->broken_records();
    for (const auto& [key, row] : query->rows) TRY(take(key, row));
    return {};
  }
  Status scan(const TakeRow& /*take*/) override { return ErrorCode::unsupported; }
  int64_t broken_records() const override { return broken_; }

 private:
  struct Query {
    std::vector<std::string> columns, keys;
    std::vector<std::pair<size_t, std::string>> rows{};

    Status run(DatabaseReader& reader) {
      rows.clear();
      size_t bytes = 0;
      return reader.look_up(columns, keys, [&](size_t key, std::string_view row) {
        rows.emplace_back(key, row);
        bytes += sizeof rows[0] + row.size();
        return bytes <= kLookupBytesMax ? Status() : too_many_matches(kLookupBytesMax);
      });
    }
  };
  const service::JobWait what_;
  const MonoTime until_;
  std::stop_source stop_;
  const std::shared_ptr<DatabaseReader> reader_;
  int64_t broken_ = 0;
};

}  // namespace

Surroundings::Databases databases_of(const CompiledJob& job, const FileAccess& access, MonoTime until) {
  if (g_simulated_databases) return g_simulated_databases;
  return [access, until, zone = job.zone, bytes_max = copy_bytes_max(job)](const Table& table) {
    return std::make_unique<AwaitedDatabase>(table, access, zone, until, bytes_max);
  };
}

}  // namespace weir::processor::host
