#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "tools/admin/manage/records/record_text.h"

namespace weir::cli {

struct InputOptions {
  enum class Kind : uint8_t {
    lines,
    csv,      // a line break inside quotes does not end a record
    records,  // as `weir consume --json` prints them
  };
  /// Nothing: the first line decides between lines and records.
  std::optional<Kind> kind = Kind::lines;
  std::string key_separator{};
  bool empty_is_null = false;
  bool kind_was_named = false;  // by the user, who then needs no hint
  bool skips_blank_lines = false;
  bool needs_key = false;  // a line without the separator is an error
  /// Changes each record before it is taken. Its errors get the number of the line.
  std::function<Status(manage::IncomingRecord&)> prepare{};
};

/// Turns the lines that `weir produce` reads into records.
class ProduceInput {
 public:
  using Take = std::function<Status(manage::IncomingRecord)>;
  static constexpr size_t kHeldBytesMax = 16 << 20;

  ProduceInput(InputOptions options, Take take) : options_(std::move(options)), take_(std::move(take)) {}

  /// `number` is for messages. Errors of both: invalid_argument, and those of `take`.
  Status line(std::string_view text, int64_t number);
  Status finish() const;
  /// After the end: what the user may not have meant, or nothing.
  std::string doubt() const;

 private:
  Status value(std::string_view text, int64_t number);
  Status take(manage::IncomingRecord incoming, int64_t number) const;
  Status csv_line(std::string_view text, int64_t number);
  /// Whether the separator looks like what kcat's -k takes.
  bool separator_is_word() const;

  InputOptions options_;
  const Take take_;
  bool begun_ = false, separated_ = false, wraps_export_ = false;
  std::string row_;         // Collects a row of CSV while a quote is open.
  int64_t row_number_ = 0;  // the line where it began
};

}  // namespace weir::cli
