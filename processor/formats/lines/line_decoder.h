#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "processor/expr/arena.h"
#include "processor/formats/json/json_decoder.h"
#include "processor/formats/lines/line_splitter.h"

namespace weir::processor {

/// 'format' = 'log'. It hands the fields of a line to a JsonDecoder, so they get their types as those of JSON do.
class LineDecoder final : public RecordDecoder {
 public:
  /// As JsonDecoder's. With `format.ignore_parse_errors`, each record is a row, also if its line does not fit.
  LineDecoder(const JsonFormat& format, const LineFormat& lines, const std::vector<RecordField>& fields,
              size_t value_count, const std::vector<int>& wanted);

  Outcome decode(std::string_view value, size_t readable, size_t row) override;
  Outcome decode_null(size_t row) override { return takes_all_ ? decode("", 0, row) : Outcome::skipped; }
  bool is_indented() const override { return splitter_.line().starts_with(' ') || splitter_.line().starts_with('\t'); }
  void keep_first_line_in(std::string* first_line) override { first_line_ = takes_all_ ? nullptr : first_line; }
  Misfit misfit() const override { return json_.misfit(); }
  void clear() override;
  const std::vector<const Vector*>& columns() const override { return json_.columns(); }
  const std::string& failure() const override { return failure_.empty() ? json_.failure() : failure_; }

 private:
  /// A column of the table.
  struct Member {
    std::string name;
    std::string start;  // ,"name":
  };

  const bool takes_all_;
  LineSplitter splitter_;
  std::string* first_line_ = nullptr;
  JsonDecoder json_;
  std::vector<Member> members_;
  std::string object_, failure_;
  Arena objects_;
};

}  // namespace weir::processor
