#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/types.h"
#include "processor/host/table/job_savepoint.h"

namespace weir::processor::host {

/// The checkpoints in a home, as a reader finds them: the last one of each job, the savepoints, and where their
/// parts are. The parts stay in the log.
class JobCheckpoints {
 public:
  struct PartName {
    std::string job_id;
    uint64_t part;
    auto operator<=>(const PartName&) const = default;
  };
  static std::string key_of(const PartName& name);

  /// A record "checkpoint/ID". Forgets the job's parts that it does not name; without a value, all of them.
  void apply(const std::string& job_id, std::optional<ConstBytes> value);
  /// A record "savepoint/NAME", which keeps the parts that it names; none: it is dropped.
  void apply_savepoint(const std::string& name, std::optional<JobSavepoint> savepoint);
  /// A record "part/ID/NUMBER" of so many bytes; `name` is what follows the first slash. True if it belongs to a
  /// journal.
  bool apply_part(std::string_view name, Offset at, size_t bytes);
  void clear() { *this = {}; }
  /// The log has been shrunk.
  void dropped_are_gone() { dropped_bytes_ = 0; }

  const std::map<std::string, Buffer>& all() const { return checkpoints_; }
  std::optional<Buffer> last(const std::string& job_id) const;
  std::optional<Offset> offset_of(const PartName& name) const;
  std::vector<PartName> parts() const;
  /// The parts of the journal behind the last checkpoint, in order.
  std::vector<uint64_t> journal(const std::string& job_id) const;
  bool is_in_journal(const PartName& name) const;
  std::set<std::string> jobs_with_parts() const;
  const std::map<std::string, JobSavepoint>& savepoints() const { return savepoints_; }
  /// How large the parts are.
  size_t part_bytes() const;
  /// How large the parts of dropped jobs are that are still in the log.
  size_t dropped_bytes() const { return dropped_bytes_; }

 private:
  void forget_parts(const std::string& job_id);

  std::map<std::string, Buffer> checkpoints_;  // by job id
  std::map<std::string, uint64_t> journals_;   // by job id: the first part
  struct Part {
    Offset at;
    size_t bytes;
  };
  std::map<PartName, Part> parts_;
  std::map<std::string, JobSavepoint> savepoints_;  // by name
  size_t dropped_bytes_ = 0;
};

}  // namespace weir::processor::host
