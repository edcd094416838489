#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/util/types.h"

/// The diagnosis of a cluster (broker/health makes it), and what services contribute to it. docs/health.md describes
/// the fields.
namespace weir::service {

/// `info` is no illness.
enum class Severity : uint8_t { info, warning, critical };
std::string_view severity_name(Severity severity);

/// A JSON object of numbers and texts.
struct NamedValues {
  std::vector<std::pair<std::string, std::variant<int64_t, std::string>>> all;

  template <class V>
  void fields(V& v) const {
    for (const auto& entry : all) std::visit([&](const auto& value) { v.field(entry.first, value); }, entry.second);
  }
};

/// A reader that a problem holds up.
struct BlockedView {
  std::string kind;  // "group", "job"
  std::string name;

  template <class V>
  void fields(V& v) const {
    v.field("kind", kind).field("name", name);
  }
};

struct ButtonView {
  std::string label;                    // "open", "abort", "resume", "retry", "skip"
  std::optional<std::string> method{};  // none: `path` is a page
  std::string path{};
  std::optional<NamedValues> body{};
  bool destructive = false;

  template <class V>
  void fields(V& v) const {
    v.field("label", label).field("method", method).field("path", path).field("body", body);
    v.field("destructive", destructive);
  }
};

struct ProblemView {
  std::string kind;
  Severity severity = Severity::warning;
  std::string subject;                 // with `kind`, it identifies the problem
  std::optional<WallMillis> since_ms;  // none: the facts do not tell, and it has not been dated yet
  std::string message;
  std::vector<BlockedView> blocks;
  std::string next;  // a command
  ButtonView button;
  std::string link;    // the page that shows the cause
  NamedValues values;  // that the message is made of

  template <class V>
  void fields(V& v) const {
    v.field("kind", kind).field("severity", severity_name(severity)).field("subject", subject);
    v.field("since_ms", since_ms).field("message", message).field("blocks", blocks).field("next", next);
    v.field("button", button).field("link", link).field("values", values);
  }
};

class Sight;

struct DiagnosisView {
  std::vector<ProblemView> problems;  // worst first
  /// Makes the diagnosis for a user whose rights are limited. Any thread may call it.
  std::function<DiagnosisView(const DiagnosisView& whole, Sight&)> reduce{};

  Severity worst() const { return problems.empty() ? Severity::info : problems.front().severity; }
  template <class V>
  void fields(V& v) const {
    v.field("status", worst() == Severity::info ? "ok" : severity_name(worst())).field("problems", problems);
  }
};

/// Something wrong that only one node's service can see.
struct Finding {
  std::string kind;  // of a problem
  std::string subject{};
  std::string detail{};
  Severity severity = Severity::warning;
  WallMillis since_ms = 0;  // 0: unknown
  int64_t count = 1;
};

struct Findings {
  std::vector<Finding> found;
  bool evaluates_rules = false;  // unless some node says so, nothing is known about the alerts
};

}  // namespace weir::service
