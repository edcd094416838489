#include "tools/cli/records/own_records.h"

#include "base/http/secret_parts.h"
#include "base/schema/json_tree.h"
#include "processor/monitor/alerting/desk/editable_file.h"
#include "processor/sql/syntax/passwords.h"

namespace weir::cli {
namespace {

constexpr int kOwnRecordDepthMax = 64;

void hide_secret_members(schema::JsonTree& value, bool is_secret) {
  is_secret |= is_secret_option(value.name);
  for (schema::JsonTree& item : value.items) hide_secret_members(item, is_secret);
  if (!value.is_string() || value.text.empty()) return;
  if (is_secret)
    value.text = "***";
  else if (value.name == "sql")
    value.text = processor::hide_passwords(value.text);
  else
    value.text = processor::alert::hide_url_secrets(value.text);
}

}  // namespace

std::string shown_own_record(std::string_view value) {
  auto json = schema::parse_json(value, kOwnRecordDepthMax, ErrorCode::malformed);
  if (!json) return processor::alert::hide_url_secrets(std::string(value));
  hide_secret_members(*json, false);
  return json->dump();
}

}  // namespace weir::cli
