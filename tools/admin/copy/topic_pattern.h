#pragma once
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/util/result.h"

namespace weir::client {
class Client;
}

namespace weir::copy {

inline constexpr const char* kTopicPatternHelp =
    "Topics: names, wildcards such as orders*, or regular expressions, several with commas; '!NAME' leaves out "
    "(default: all)";

/// The value of --topics: regular expressions for whole names, with commas between them, as in MirrorMaker. In one
/// without `\`, `[` and `{`, a star stands for any text unless it follows `.` or `)`. So `orders*` is `orders.*`.
/// A plain name matches only itself, also if it has dots. A part that begins with `!` leaves out what it matches, of
/// the other parts or else of all topics.
class TopicPattern {
 public:
  /// An empty text selects all topics, as the default constructor does. Errors: invalid_argument.
  static Result<TopicPattern> parse(const std::string& text);

  /// Never true for a cluster's internal topics.
  bool matches(const std::string& topic) const;
  bool is_all() const { return parts_.empty() && left_out_.empty(); }
  /// Whether one of its parts is this very name.
  bool names(const std::string& topic) const;
  /// The parts that match none of these topics. A command reports them: they are likely to be typing errors.
  std::vector<std::string> unmatched(const std::set<std::string>& topics) const;

 private:
  struct Part;
  std::vector<std::shared_ptr<const Part>> parts_, left_out_;
};

}  // namespace weir::copy
