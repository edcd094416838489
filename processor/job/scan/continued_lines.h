#pragma once
#include <cstdint>

#include "base/util/types.h"

namespace weir::processor {

/// A line without a time in a log that has times.
struct ContinuedLine {
  Offset offset = 0;
  int64_t written_ms = 0;  // the largest timestamp of its batch
  bool is_indented = false;
};

/// The lines without a time that have followed each other in a partition. A stack trace is short and is written at
/// once. Anything more means that the log's format has changed.
struct ContinuedLines {
  static constexpr int64_t kUnindentedMax = 200, kSpanMsMax = 10'000;
  static constexpr const char*
      kTooMany = "it has no time, nor have too many lines before it; the log's format may have changed";

  int64_t since_ms = kNone;
  int64_t unindented = 0;

  /// False if the line is one too many.
  bool add(const ContinuedLine& line) {
    if (since_ms == kNone) since_ms = line.written_ms < 0 ? 0 : line.written_ms;
    unindented += line.is_indented ? 0 : 1;
    return unindented <= kUnindentedMax && (line.written_ms < 0 || line.written_ms - since_ms <= kSpanMsMax);
  }

 private:
  static constexpr int64_t kNone = -1;
};

}  // namespace weir::processor
