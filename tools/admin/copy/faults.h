#pragma once
#include "base/util/switches.h"

namespace weir::copy {

/// Deliberate bugs in backups and moves, off unless a test turns one on. They prove that the model of an operator would
/// catch the mistake (tests/tools/model/model_test.cc). One set for the process.
struct Faults {
  bool offsets_given_again = false;    // a restored partition ends where its backup ends
  bool only_disks_get_lost = false;    // a partition that keeps its topic id has no break
  bool one_backup_for_all = false;     // a restore of several topics overlooks their later backups
  bool restored_topic_is_new = false;  // the way back sends all of a restored topic
  bool damage_ends_backup = false;     // one partition that cannot be read fails all
  bool groups_seem_early = false;      // a cutover objects although no group has read the copy
};
WEIR_SWITCHES(Faults, faults)

}  // namespace weir::copy
