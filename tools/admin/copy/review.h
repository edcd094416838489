#pragma once
#include <set>
#include <string>
#include <vector>

/// Every step that cannot be undone has one shape: gather the facts, turn them into a plan and a Review with a pure
/// function, and act only if the review has no objection. `--dry-run` prints the review instead of acting.
namespace weir::copy {

struct Objection {
  std::string text;      // whole sentences: what would be lost, and how to avoid that
  std::string option{};  // that accepts it, as it is typed; empty if none does

  /// The text, followed by the option.
  std::string line() const { return option.empty() ? text : text + " `" + option + "` accepts this."; }
  bool operator==(const Objection&) const = default;
  void fields(auto& v) const { v.field("text", text).field("option", option); }
};

/// The option for objections that have none of their own. A `kind` is a few words with dashes, such as "late-records".
inline std::string accept_option(const std::string& kind) { return "--accept " + kind; }

/// What a step would do, and what speaks against it. All texts are whole sentences.
struct Review {
  /// The accepting options that the user gave, such as "--split" and "--accept late-records".
  std::set<std::string> given{};
  std::vector<std::string> steps{}, warnings{};
  std::vector<Objection> objections{};

  /// An objection that the user has accepted becomes a warning.
  void object(std::string text, std::string option = "") {
    if (given.contains(option))
      warnings.push_back(std::move(text));
    else
      objections.push_back({std::move(text), std::move(option)});
  }
  bool allows() const { return objections.empty(); }
};

}  // namespace weir::copy
