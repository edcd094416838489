#include "processor/monitor/alerting/stored_alerts.h"

namespace weir::processor::monitor {
namespace {

constexpr const char* kOwnerHeader = "weir.owner";

bool holds_a_file(std::string_view key) { return key.starts_with("rules/") || key == "notifications"; }

}  // namespace

service::StateRecord state_record(const alert::AlertRecord& record, WeirVersion level) {
  if (!record.value) return {record.key, std::nullopt};
  if (holds_a_file(record.key) && level < kLevel0_3)
    return {record.key,
            Buffer::copy_of(as_bytes(service::with_owner(*record.value, record.owner, service::kYamlComment)))};
  service::StateRecord out{record.key, Buffer::copy_of(as_bytes(*record.value))};
  if (holds_a_file(record.key)) out.headers.emplace_back(kOwnerHeader, service::owner_field(record.owner));
  return out;
}

alert::AlertRecord alert_record_of(const wire::RecordView& stored) {
  alert::AlertRecord out{std::string(as_string(*stored.key)), std::nullopt};
  if (stored.value) out.value = as_string(*stored.value);
  if (!out.value || !holds_a_file(out.key)) return out;
  for (const wire::RecordHeaderView& header : stored.headers()) {
    if (header.key != kOwnerHeader || !header.value) continue;
    out.owner = service::owner_of_field(as_string(*header.value));
    return out;
  }
  out.owner = service::take_owner(*out.value, service::kYamlComment);
  return out;
}

}  // namespace weir::processor::monitor
