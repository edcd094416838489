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

/// The diagnosis of a cluster (broker/diagnosis/health makes it), and what services contribute to it.
/// docs/monitor/health.md describes the fields.
namespace weir::service {

/// `info` is no illness.
enum class Severity : uint8_t { info, warning, critical };
std::string_view severity_name(Severity severity);
/// With these two, a severity can be a field for JsonWriter and JsonFields. An unknown name leaves `out` as it is.
inline std::string_view name_of(Severity severity) { return severity_name(severity); }
bool parse_name(std::string_view name, Severity& out);
inline std::string_view status_name(Severity worst) { return worst == Severity::info ? "ok" : severity_name(worst); }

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
  std::string label;                    // "open", "abort", "resume", "retry", "skip", "acknowledge"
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

/// What a finding or a loss concerns. A user who may see all that is named here sees the problem. If nothing is named,
/// the problem needs Describe on the cluster.
struct About {
  std::string topic{}, group{}, job{};
};

/// Says that a problem is meant. It holds while the problem is no worse than `severity` and `n`.
struct MuteView {
  std::string kind, subject;
  Severity severity = Severity::warning;
  WallMillis since_ms = 0;
  std::optional<WallMillis> until_ms{};  // none: until somebody unmutes it
  std::optional<std::string> user{};
  std::optional<int64_t> n{};  // the problem's value of this name when it was muted

  template <class V>
  void fields(V& v) const {
    v.field("kind", kind).field("subject", subject).field("severity", severity);
    v.field("since_ms", since_ms).field("until_ms", until_ms).field("user", user);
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
  // Only for making incidents.
  About about{};
  std::string effect{};
  bool of_outage = false;
  /// The mute that makes it `info`, with the severity that it would have. A consequence has the mute of its cause.
  std::optional<MuteView> muted{};
  bool worse_than_muted = false;  // it has a mute that no longer holds, and its message says so

  template <class V>
  void fields(V& v) const {
    v.field("kind", kind).field("severity", severity_name(severity)).field("subject", subject);
    v.field("since_ms", since_ms).field("message", message).field("blocks", blocks).field("next", next);
    v.field("button", button).field("link", link).field("values", values).field("muted", muted);
    v.field("worse_than_muted", worse_than_muted);
  }
};

/// The problems that have one cause. Each problem above `info` belongs to exactly one incident.
struct IncidentView {
  std::string id;                         // the same for as long as the incident lasts
  Severity severity = Severity::warning;  // An incident is as severe as its worst problem.
  std::optional<WallMillis> since_ms;
  std::string effect;    // what users notice: a row of broker/diagnosis/health/effects.def
  std::string headline;  // the same as a sentence
  /// Indexes of the diagnosis's problems. There is at least one cause, and the first one has the next step.
  std::vector<int32_t> causes, consequences;

  template <class V>
  void fields(V& v) const {
    v.field("id", id).field("severity", severity_name(severity)).field("since_ms", since_ms).field("effect", effect);
    v.field("headline", headline).field("causes", causes).field("consequences", consequences);
  }
};

class Sight;

struct DiagnosisView {
  std::vector<ProblemView> problems;      // worst first
  std::vector<IncidentView> incidents{};  // worst first
  std::vector<MuteView> mutes{};          // also those whose problem is absent
  /// Makes the diagnosis for a user whose rights are limited. Any thread may call it.
  std::function<DiagnosisView(const DiagnosisView& whole, Sight&)> reduce{};

  Severity worst() const { return problems.empty() ? Severity::info : problems.front().severity; }
  template <class V>
  void fields(V& v) const {
    v.field("status", status_name(worst())).field("problems", problems);
    v.field("incidents", incidents).field("mutes", mutes);
  }
};

/// Something wrong that only one node's service can see.
struct Finding {
  std::string kind;  // Names the kind of problem that it becomes.
  std::string subject{};
  std::string detail{};
  Severity severity = Severity::warning;
  WallMillis since_ms = 0;  // 0: unknown
  int64_t count = 1;
  About about{};
  std::string next{};      // a command; empty: that of its kind
  bool of_outage = false;  // a node that is down or cannot write would explain it
  std::string effect{};    // a row of broker/diagnosis/health/effects.def; empty: that of its kind
};

/// Something that is gone for good. It stays a problem until somebody acknowledges it (broker/diagnosis/losses).
///
/// Any node may report a loss again and again, also after a restart: only what lies beyond the highest `mark` of its
/// `source` is new. For a counter, `mark` and `count` are its value. For a range of offsets, `mark` is its end.
struct Loss {
  std::string kind;  // a LOSS of broker/diagnosis/health/kinds.def
  std::string subject;
  /// One of the subject's counters or partitions; one that begins anew needs a new name. It begins with
  /// "TOPIC_ID/PARTITION" or with a word for people, and then a slash: a problem lists its parts by these.
  std::string source;
  int64_t mark = 0;
  int64_t count = 0;     // lost up to the mark; 0: the number is unknown
  std::string detail{};  // what was lost and why, and how to prevent it
  Severity severity = Severity::warning;
  About about{};
};

/// Something that can run out. The diagnosis follows its trend (broker/diagnosis/health/resource_trends.h).
struct Usage {
  std::string name;  // "file descriptors", "room for series"
  int64_t used = 0, limit = 0;
  std::string remedy{};  // a sentence
  std::string next{};    // a command
  About about{};
  int64_t giving_way = 0;  // the part of `used` that shrinks by itself when the resource runs short
};

struct Findings {
  std::vector<Finding> found;
  bool evaluates_rules = false;  // unless some node says so, nothing is known about the alerts
};

}  // namespace weir::service
