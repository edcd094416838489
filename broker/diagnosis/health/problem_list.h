#pragma once
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/diagnosis/health/diagnosis.h"

namespace weir::broker::health {

using service::ProblemView;
using service::Severity;

/// How a problem joins an incident. The incident's cause is the problem whose bond comes first here.
enum class Bond : uint8_t {
  fault,    // A node has a fault. It is a cause of the outage, and there is only one outage.
  outage,   // a part of the outage
  root,     // explains the other problems of its job or group, and those of the readers that it blocks
  kind,     // joins the other problems of its kind
  own,      // joins the other problems of its job or group
  stalls,   // joins what blocks its job or group, or else as `own`
  follows,  // joins the outage if there is one, or else as `own`
  last,     // as `own`, and explains nothing
};

struct ProblemKind {
  std::string_view name;
  Severity severity;
  std::string_view effect;  // a row of effects.def
  Bond bond;
  /// {x} stands for a value, and {n|row|rows} for "1 row" or "2 rows". A value whose name ends in _ms is a duration.
  /// Those with a noun, and {n}, {of}, {rows}, {late} and {records}, get thousands separators.
  std::string_view text;
  bool from_service = false;
  std::string_view page{};  // A finding that is about no topic, group or job links to this page.
  bool is_loss = false;
};
/// Among problems of one severity, this is their order: causes come before their effects.
std::span<const ProblemKind> problem_kinds();
/// Precondition: there is such a kind.
const ProblemKind& kind_named(std::string_view name);

/// Collects problems, and words them.
class ProblemList {
 public:
  static constexpr size_t kPerKindMax = 50, kValueBytesMax = 1000;

  struct Place {
    std::string link;  // the page that shows the cause
    std::string next;  // a command
  };
  /// The problem has the usual severity of its kind, and a button that opens the link. The reference is valid until
  /// the next call. Precondition: problem_kinds() has the kind.
  ProblemView& add(std::string_view kind, std::string subject, Place place, service::NamedValues values = {});
  /// Muted, sorted, without duplicates, and with one problem of the kind `more` for those beyond kPerKindMax.
  service::DiagnosisView finish(const Facts& facts = {});

 private:
  std::vector<ProblemView> problems_;
};

/// "a-0, a-1, b-0, …"
std::string first_names(const std::vector<std::string>& names);
/// "weir job show 'a b'"
std::string command_on(std::string_view command, std::string_view name);

/// "node 1", "nodes 1, 2 and 3"
std::string nodes_text(const std::set<BrokerId>& nodes);
/// The command that shows best what has happened to a node.
std::string look_at_log(const Facts& facts, BrokerId node);
/// The nodes to which this one cannot connect, although both respond.
std::set<BrokerId> unreachable_from(const Facts& facts, BrokerId node);

// The parts of diagnose().
void add_service_findings(const Facts& facts, ProblemList& out);
void add_node_problems(const Facts& facts, ProblemList& out);
void add_store_problem(const Facts& facts, ProblemList& out);
void add_slow_problems(const Facts& facts, ProblemList& out);
void add_limit_problem(const Facts& facts, const service::NodeView& node, ProblemList& out);
void add_recurring_problems(const Facts& facts, ProblemList& out);
void add_partition_problems(const Facts& facts, ProblemList& out);
void add_transaction_problems(const Facts& facts, ProblemList& out);
void add_group_problems(const Facts& facts, ProblemList& out);
void add_job_problems(const Facts& facts, ProblemList& out);

}  // namespace weir::broker::health
