#pragma once
#include <memory>

#include "base/service/saved_state.h"
#include "processor/monitor/alert/alert.h"

/// The records of alerts as their topic holds them. The value of a file's record is its text, which the commands of
/// release 0.1.1 read. So its owner is a header, or below kLevel0_3 a comment (base/service/owner.h).
namespace weir::processor::monitor {

/// `weir restore` deletes this key behind its records. The leader then replays the log, and so takes them.
inline constexpr const char* kRestoredKey = "restored";

service::StateRecord state_record(const alert::AlertRecord& record, WeirVersion level);
/// Precondition: the record has a key.
alert::AlertRecord alert_record_of(const wire::RecordView& stored);

/// Whether every node of a cluster at this level understands the record. Requests and restores pass this gate. Errors:
/// unsupported_version, and none for a text that no node can read.
Status check_level_of_record(std::string_view key, const std::string& text, WeirVersion level);

/// Rules, receivers, silences and the marks of crashes, for a backup or a restore.
std::unique_ptr<service::SavedState> make_saved_alerts();

}  // namespace weir::processor::monitor
