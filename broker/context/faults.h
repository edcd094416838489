#pragma once
#include "base/util/switches.h"

namespace weir::broker {

/// Deliberate bugs in the coordinators, off unless a test turns one on: they prove that the simulator would catch the
/// mistake (tests/sim/mutations.cc says what each does). One set for the process.
struct Faults {
  bool respond_before_commit = false;
  bool load_to_high_watermark = false;
  bool complete_before_markers = false;
  bool leaderless_without_marker = false;
  bool prepared_not_resumed = false;
  bool transaction_not_verified = false;
  bool transaction_never_expires = false;
  bool fence_commits = false;
  bool aborted_offsets_applied = false;
  bool unstable_offsets_served = false;
  bool assign_before_revoked = false;
  bool member_never_expires = false;
  bool acknowledgement_not_stored = false;
  bool release_acknowledges = false;
  bool letter_not_awaited = false;
  bool copy_resumes_at_end = false;
  bool cut_without_hold = false;
  bool cut_without_freeze = false;
  bool trust_the_clock = false;
  bool admit_everything = false;
  bool one_lane = false;
};
WEIR_SWITCHES(Faults, faults)

}  // namespace weir::broker
