#pragma once
#include "base/service/state_log.h"
#include "tools/services/mirror/state/state.h"

/// The records of `__weir_mirrors` (format.md). Pure.
namespace weir::mirror {

using Records = std::vector<service::StateRecord>;

struct Stored {
  /// One whose definition has no name does not exist: compaction can leave its other records before that one.
  std::map<std::string, State> mirrors{};
  std::optional<WallMillis> backup_ms{};

  /// Errors: invalid_request, invalid_argument; nothing has changed then.
  Status replay(std::string_view key, std::optional<std::string_view> value);
  Records records() const;
};

/// Errors: invalid_argument.
Status check_mirror_name(std::string_view name);

Records records_of(const Definition& definition);
/// Errors: limit_reached.
Result<Records> records_of(const State& state, const Change& change);
Records removal_of(const State& state);
Records backup_record(WallMillis time_ms);

const char* phase_name(Phase phase);

}  // namespace weir::mirror
