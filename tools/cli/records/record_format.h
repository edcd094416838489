#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "base/util/topic_partition.h"
#include "tools/admin/manage/records/record_decoder.h"

namespace weir::cli {

/// How `weir consume` prints a record, in kcat's letters: %t topic, %p partition, %o offset, %k key, %K its length, %s
/// value, %S its length (both -1 for null), %T timestamp in ms, %h headers, %% a percent sign; \n, \t, \r, \\ and \xHH.
class RecordFormat {
 public:
  /// Errors: invalid_argument naming the letter.
  static Result<RecordFormat> parse(std::string_view text);
  /// For a `terminal`, whatever it would obey in the record is escaped, apart from line feeds and tabs.
  /// With a `decoder`, %k and %s are decoded.
  void append(std::string& out, const TopicPartition& tp, const wire::RecordView& record, bool terminal = false,
              manage::RecordDecoder* decoder = nullptr) const;

  /// What Kafka's console consumer prints, and how.
  struct Columns {
    bool timestamp = false, partition = false, offset = false, headers = false, key = false, value = true;
    std::string separator = "\t", line_end = "\n", header_separator = ",", null = "null";
    std::string timestamp_type = "CreateTime";
  };
  static RecordFormat of(const Columns& columns);

 private:
  /// A letter, or 0 for literal text.
  struct Piece {
    char letter;
    std::string text;
  };
  std::vector<Piece> pieces_;
  std::string null_, no_headers_, header_separator_ = ",", before_header_value_ = "=", null_header_ = "NULL";
};

}  // namespace weir::cli
