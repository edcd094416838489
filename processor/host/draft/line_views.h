#pragma once
#include <map>
#include <string>
#include <vector>

#include "processor/sql/line_sample.h"

/// The documents of POST /v1/logs/split, with which the dashboard shows records as the lines of a log. Pure.
namespace weir::processor::host {

struct LineViews {
  static constexpr size_t kLinesMax = 500;

  struct Parts {
    std::map<std::string, std::string> by_name;

    template <class V>
    void fields(V& v) const {
      for (const auto& [name, value] : by_name) v.field(name, value);
    }
  };
  /// Empty texts: the line has no such part.
  struct Line {
    std::string time, level, message;
    Parts parts;

    template <class V>
    void fields(V& v) const {
      v.field("time", time).field("level", level).field("message", message).field("fields", parts);
    }
  };
  std::string format;
  std::vector<Line> lines;

  template <class V>
  void fields(V& v) const {
    v.field("format", format).field("lines", lines);
  }
};

/// Splits the lines by the format of the topic that `sample` comes from.
LineViews view_lines(const std::vector<std::string>& lines, const LineSample& sample);

}  // namespace weir::processor::host
