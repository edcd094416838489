#include "processor/sinks/files/file_lookup.h"

#include <algorithm>
#include <numeric>
#include <unordered_map>

#include "base/text/diag.h"
#include "processor/formats/rows/typed_row.h"
#include "processor/sinks/files/file_rows.h"

namespace weir::processor {
namespace {

class FileLookup final : public DatabaseReader {
 public:
  FileLookup(Table table, FileAccess access, size_t bytes_max, std::stop_token stop)
      : table_(std::move(table)), access_(std::move(access)), bytes_max_(bytes_max), stop_(std::move(stop)) {}

  Status look_up(const std::vector<std::string>& columns, std::span<const std::string> keys,
                 const TakeRow& take) override {
    if (!rows_) {
      TRY_ASSIGN(rows_, load(columns));
    }
    for (size_t k = 0; k < keys.size(); ++k) {
      TRY(key_->read(keys[k]));
      if (const auto found = rows_->find(key_->json()); found != rows_->end())
        for (const std::string& row : found->second) TRY(take(k, row));
    }
    return {};
  }
  Status scan(const TakeRow& /*take*/) override { return ErrorCode::unsupported; }
  int64_t broken_records() const override { return broken_; }

 private:
  using RowsByKey = std::unordered_map<std::string, std::vector<std::string>>;
  static constexpr size_t kOverheadBytes = 160;  // Each row costs this much besides its bytes.

  Result<RowsByKey> load(const std::vector<std::string>& columns) {
    table_.primary_key = columns;
    key_.emplace(table_.primary_key_fields());
    const TypedRowWriter keys(table_.primary_key_fields());
    std::vector<int> all(table_.value_types().size());
    std::iota(all.begin(), all.end(), 0);
    TableReader reader(table_, all);
    FileRows files(table_, access_, stop_);
    TRY(files.list());
    RowsByKey out;
    broken_ = 0;
    for (size_t bytes = 0; bytes <= bytes_max_; reader.clear()) {
      TRY_ASSIGN(const auto record, files.next());
      if (!record && broken_ > 0) WEIR_WARN("lookup table {}: {} broken records are left out", table_.name, broken_);
      if (!record) return out;
      TRY_ASSIGN(const bool is_row, files.decode(reader, *record, 0));
      broken_ += !is_row;
      if (!is_row) continue;
      std::string key;
      keys.append(key, reader.columns(), 0);
      key_->make_json(key);
      bytes += key.size() + record->size() + kOverheadBytes;
      out[key].emplace_back(*record);
    }
    return Error(
        ErrorCode::invalid_config, "file",
        "its rows take more than " + std::to_string(bytes_max_ >> 20) +
            " MiB of memory; run a job with a larger 'weir.job.state.bytes.max', or look them up in a database");
  }

  Table table_;
  const FileAccess access_;
  const size_t bytes_max_;
  const std::stop_token stop_;
  std::optional<TypedRow> key_;
  std::optional<RowsByKey> rows_;
  int64_t broken_ = 0;
};

}  // namespace

std::unique_ptr<DatabaseReader> make_file_lookup(const Table& table, const FileAccess& access, size_t bytes_max,
                                                 const std::stop_token& stop) {
  return std::make_unique<FileLookup>(table, access, bytes_max, stop);
}

}  // namespace weir::processor
