#pragma once
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "processor/host/table/job_definition.h"

namespace weir::processor::host {

/// SHA-256, in hexadecimal.
std::string script_digest(std::string_view text);

/// The jobs whose secret files may lie anywhere, because they were stored by a release that had no rule about them.
///
/// Clients can write every record of `__weir_jobs`, so nothing in a job's own records can prove its age. Instead, the
/// first host that finds no record kKey in the topic lists the jobs that exist; in a new topic there are none. From
/// then on the list only shrinks: a job is exempt if every such record names it. The host writes its own list after any
/// other record of the key, so that compaction never leaves a client's record alone.
///
/// The value is a JSON array with the SHA-256 of each job's id and script. No I/O.
class ExemptJobs {
 public:
  static constexpr const char* kKey = "exempt/secrets";

  /// Takes a record of kKey. One without a list changes nothing, but needs a correction.
  void replay(std::string_view value);
  /// Takes the jobs that exist, once the whole topic has been read. Returns the value to write, if one is due.
  std::optional<std::string> update(const std::vector<const JobDefinition*>& jobs);
  /// Makes the next update() return a value.
  void rewrite() { last_value_.clear(); }
  bool contains(const JobDefinition& job) const;

 private:
  void narrow(std::set<std::string> digests);

  std::optional<std::set<std::string>> digests_;  // none: the topic has no record of kKey
  std::string last_value_;                        // read or written
};

}  // namespace weir::processor::host
