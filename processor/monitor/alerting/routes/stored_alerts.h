#pragma once
#include <memory>

#include "base/service/saved_state.h"
#include "processor/monitor/alert/alert.h"

/// The records of alerts as their topic holds them. The value of a file's record is its text, and its owner is a
/// header.
namespace weir::processor::monitor {

/// `weir restore` deletes this key behind its records. The leader then replays the log, and so takes them.
inline constexpr const char* kRestoredKey = "restored";

service::StateRecord state_record(const alert::AlertRecord& record);
/// Precondition: the record has a key.
alert::AlertRecord alert_record_of(const wire::RecordView& stored);

/// Rules, receivers, silences and the marks of crashes, for a backup or a restore.
std::unique_ptr<service::SavedState> make_saved_alerts();

}  // namespace weir::processor::monitor
