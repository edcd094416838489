#pragma once
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/service/state_log.h"
#include "processor/host/table/job_definition.h"
#include "processor/sql/syntax/passwords.h"

namespace weir::processor::host {

/// The passwords of a job, encrypted with the options of its tables as people see them. Opening them takes the job's
/// script, which leaves `__weir_jobs` with the job and its savepoints.
struct SealedLogins {
  std::string job, owner;    // the cluster is ""
  std::string salt, sealed;  // in Base64

  /// Empty if the job has no passwords. `salt` must not be used for any other job.
  static std::optional<SealedLogins> of(const JobDefinition& job, std::string salt);
  /// Empty unless `shown` is TableLogins::shown of the job.
  std::optional<TableLogins> open(const std::string& shown) const;
  service::StateRecord record() const;

  template <class V>
  void fields(V& v) const {
    v.field("job", job).field("owner", owner).field("salt", salt).field("sealed", sealed);
  }
};

/// The passwords of dropped and replaced jobs, so that their scripts can be submitted again as they were shown. Each is
/// the value of the key "logins/SALT". No I/O.
class KeptLogins {
 public:
  /// Beyond that, the users who have most lose their oldest.
  static constexpr size_t kJobsMax = 1000;

  /// Errors: malformed.
  Status replay(const std::string& salt, const std::optional<ConstBytes>& value);
  const std::deque<SealedLogins>& all() const { return kept_; }

 private:
  std::deque<SealedLogins> kept_;  // oldest first
};

/// Puts the passwords back into the script of a new job called `name`. They come from a job in `known` whose tables
/// have the same options, and which belongs to the submitter or, for a super user, to anybody. The last one of the same
/// name and owner comes first. The script stays as it is if there is none. Errors: invalid_argument if several jobs fit
/// and their passwords differ.
Result<std::string> with_known_passwords(std::string_view script, const std::string& name,
                                         const auth::Rights& submitter, const std::vector<SealedLogins>& known);

}  // namespace weir::processor::host
