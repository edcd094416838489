#pragma once
#include "base/util/switches.h"

namespace weir::processor {

/// Deliberate bugs for the simulator to catch (log/faults.h has the rules).
struct Faults {
  bool watermark_of_fastest = false;  // step_times.cc: the fastest partition's watermark counts, not the slowest one's
  bool late_rows_counted = false;     // job_core.cc: a row is not late by the watermark of its own partition
  bool checkpoint_ahead = false;      // job_core.cc: a checkpoint's offsets are ahead of its state
  bool rows_written_again = false;    // output_writer.cc: a restarted job does not skip the rows that are written
  bool late_groups_counted = false;   // row_lane.cc: groups of a leader count in windows that had closed before
  bool seam_skipped = false;          // scan_stage.cc: the first record after those scanned before is left out
  bool journal_ignored = false;       // journal_writer.cc: rows that are read again get new values
  bool rest_unconfirmed = false;      // step_times.cc: time passes a resting partition without a look at its log
  bool leads_unchecked = false;       // input_reader.cc: a backlog is read however far it is ahead of the others
};
WEIR_SWITCHES(Faults, faults)

}  // namespace weir::processor
