#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/io/background_work.h"
#include "base/util/result.h"

namespace weir::broker {

/// A client's regular expression for the names of topics, transactions or clients, in RE2's syntax.
struct NamePattern {
  /// Twice what Kafka accepts for any string in a request.
  static constexpr size_t kBytesMax = 65'535;
  /// Checks a pattern that is only stored. A long one passes unread, since even reading it may hold up the event loop.
  /// Errors: invalid_regular_expression, with the reason.
  static Status parse(const std::string& text);
};

/// Finds the names that a pattern matches as a whole. The time for that grows with the size of the pattern times that
/// of the names, both of which clients choose, so it happens beside the event loop. Searches take turns.
class NameSearch {
 public:
  using Names = std::shared_ptr<const std::vector<std::string>>;
  /// Gets the ascending indexes of the matching names.
  using Done = std::function<void(Result<std::vector<size_t>>)>;
  static constexpr size_t kSearchesMax = 32;

  explicit NameSearch(io::Runtime& runtime) : work_(runtime) {}

  /// Calls `done` once, unless this object is destroyed first. `abandoned` is asked between the turns. Errors:
  /// invalid_regular_expression, with the reason; coordinator_load_in_progress, which clients retry, while kSearchesMax
  /// are running; cancelled.
  void find(std::string pattern, Names names, Done done, std::function<bool()> abandoned = nullptr);

 private:
  struct Search;
  void take_turn(const std::shared_ptr<Search>& search, Done done, std::function<bool()> abandoned);

  io::BackgroundWork work_;
};

}  // namespace weir::broker
