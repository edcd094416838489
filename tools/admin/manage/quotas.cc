#include "tools/admin/manage/quotas.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "base/config/units.h"
#include "base/wire/messages/alter_client_quotas.h"
#include "base/wire/messages/describe_client_quotas.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/survey.h"

namespace weir::manage {
namespace {

/// config/units.h goes by a setting's name.
constexpr const char* kCountsBytes = "quota.bytes";
constexpr double kQuotaMax = 1e18;

bool is_byte_rate(const std::string& key) { return key == auth::kProducerByteRate || key == auth::kConsumerByteRate; }

Result<auth::QuotaTable> quotas_at(client::Connection& node) {
  TRY_ASSIGN(const auto response,
             (node.call<wire::DescribeClientQuotasRequest, wire::DescribeClientQuotasResponse>({})));
  TRY(client::answered(response.error_code, "quotas"));
  auth::QuotaTable out;
  if (!response.entries) return out;
  for (const auto& entry : *response.entries) {
    auth::QuotaEntity entity;
    for (const auto& part : entry.entity) entity[part.entity_type] = part.entity_name;
    for (const auto& value : entry.values) out[entity][value.key] = value.value;
  }
  return out;
}

}  // namespace

Result<double> parse_quota(const std::string& key, const std::string& text) {
  const bool percent = key == auth::kRequestPercentage,
             whole = is_byte_rate(key) || key == auth::kConnectionCreationRate;
  const std::string_view unit = percent ? "%" : "/s";
  std::string number = text.substr(0, text.size() - (text.ends_with(unit) ? unit.size() : 0));
  if (const auto plain = config::without_unit(kCountsBytes, number); plain && is_byte_rate(key)) number = *plain;
  double value = 0;
  const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), value);
  if (error == std::errc() && end == number.data() + number.size() && value > 0 && value <= kQuotaMax &&
      (!whole || value == std::floor(value)))
    return value;
  const char* expected = is_byte_rate(key) ? "bytes per second, such as 500KB or 10MiB"
                         : percent         ? "a percentage of one thread's time, such as 50%"
                         : whole           ? "a whole number per second"
                                           : "a number per second";
  return usage(fmt::format("`{}` is not a value for {}; expected {}, above 0. `weir quota rm` lifts a limit",
                           text.substr(0, 100), key, expected));
}

std::string quota_text(const std::string& key, double value) {
  if (!is_byte_rate(key)) return fmt::format("{}{}", value, key == auth::kRequestPercentage ? "%" : "/s");
  std::string shortest = config::with_unit(kCountsBytes, fmt::format("{:.0f}", value));
  if (!shortest.ends_with('B')) shortest += 'B';
  for (const auto& [unit, bytes] : {std::pair("KB", 1e3), std::pair("MB", 1e6), std::pair("GB", 1e9)}) {
    const std::string decimal = fmt::format("{:.0f}{}", value / bytes, unit);
    if (std::fmod(value, bytes) == 0 && decimal.size() < shortest.size()) shortest = decimal;
  }
  return shortest + "/s";
}

Result<auth::QuotaTable> list_quotas(client::Client& client) {
  return client.retry([&]() -> Result<auth::QuotaTable> {
    TRY_ASSIGN(client::Connection * node, client.any());
    return quotas_at(*node);
  });
}

Status change_quotas(client::Client& client, const auth::QuotaEntity& entity, const QuotaChanges& changes) {
  wire::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& [type, name] : entity) entry.entity.push_back({type, name});
  for (const auto& [key, value] : changes) entry.ops.push_back({key, value.value_or(0), !value});
  TRY(client.retry([&]() -> Status {
    TRY_ASSIGN(const auto response,
               (client.call_any<wire::AlterClientQuotasRequest, wire::AlterClientQuotasResponse>(request)));
    for (const auto& result : response.entries)
      TRY(client::answered(result.error_code, "quotas", result.error_message));
    return {};
  }));
  await_all_nodes(client, [&](client::Connection& node) {
    auto known = quotas_at(node);
    return known && std::ranges::any_of(changes, [&values = (*known)[entity]](const auto& change) {
             return values.contains(change.first) ? change.second != values.at(change.first)
                                                  : change.second.has_value();
           });
  });
  return {};
}

}  // namespace weir::manage
