#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/health/diagnosis.h"

namespace weir::broker::health {

using service::ProblemView;
using service::Severity;

struct ProblemKind {
  std::string_view name;
  Severity severity;
  /// {x} stands for a value, and {n|row|rows} for "1 row" or "2 rows". A value whose name ends in _ms is a duration.
  std::string_view text;
  bool from_service;
};
/// Among problems of one severity, this is their order: causes come before their effects.
std::span<const ProblemKind> problem_kinds();

/// Collects problems, and words them.
class ProblemList {
 public:
  static constexpr size_t kPerKindMax = 50, kValueBytesMax = 500;

  struct Place {
    std::string link;  // the page that shows the cause
    std::string next;  // a command
  };
  /// The problem has the usual severity of its kind, and a button that opens the link. The reference is valid until
  /// the next call. Precondition: problem_kinds() has the kind.
  ProblemView& add(std::string_view kind, std::string subject, Place place, service::NamedValues values = {});
  /// Sorted, without duplicates, and with one problem of the kind `more` for those beyond kPerKindMax.
  service::DiagnosisView finish();

 private:
  std::vector<ProblemView> problems_;
};

/// "a-0, a-1, b-0, …"
std::string first_names(const std::vector<std::string>& names);
/// "weir job show 'a b'"
std::string command_on(std::string_view command, std::string_view name);

// The parts of diagnose().
void add_node_problems(const Facts& facts, ProblemList& out);
void add_partition_problems(const Facts& facts, ProblemList& out);
void add_transaction_problems(const Facts& facts, ProblemList& out);
void add_group_problems(const Facts& facts, ProblemList& out);
void add_job_problems(const Facts& facts, ProblemList& out);

}  // namespace weir::broker::health
