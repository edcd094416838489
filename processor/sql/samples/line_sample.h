#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processor/sql/samples/topic_sample.h"
#include "processor/table/line_format.h"

namespace weir::processor {

/// Some records of a topic as the lines of a log. It recognises their format. Pure.
class LineSample {
 public:
  struct Line {
    std::string text;
    int64_t timestamp_ms;
    bool begins_run;
  };

  /// The records that follow are consecutive ones of a partition.
  void begin_run() { begins_run_ = true; }
  void add(std::string_view value, int64_t timestamp_ms);
  const std::vector<Line>& lines() const { return lines_; }

  /// The format that most lines have, or else `text`. With `in`, the lines are the texts in that field.
  LineFormat recognise(const std::string& in = "") const;
  /// Gives a format what only the lines can tell: its header if it is CSV, and whether it has times.
  LineFormat complete(LineFormat format) const;
  /// The field whose texts are the lines of another program, as a container's or a shipper's records have one; empty if
  /// there is none.
  std::string wrapped_field() const;

  /// The lines that fit as JSON objects, and the misfits as others. The format must be complete.
  TopicSample split(const LineFormat& format) const;
  /// The records as a job reads JSON with 'json.repair'.
  TopicSample as_json() const;

 private:
  std::vector<Line> lines_;
  bool begins_run_ = true;
};

/// The options of a table that reads such lines, each on a line that ends with a comma.
std::string line_format_options(const LineFormat& format);

}  // namespace weir::processor
