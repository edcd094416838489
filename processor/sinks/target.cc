#include "processor/sinks/target.h"

#include <array>

#include "base/http/secret_parts.h"
#include "base/text/diag.h"
#include "base/text/duration.h"
#include "base/text/secret_file.h"
#include "processor/plan/touches.h"
#include "processor/sinks/secret_destinations.h"

namespace weir::processor {
namespace {

class BlackholeTarget final : public Target {
 public:
  Result<LastRows> take_over(const TargetWriter&) override { return LastRows(); }
  Status write(std::span<const OutputRow>) override { return {}; }
};

/// The rows are lines already (formats/print_writer.h). They are written whatever the level of the log.
class PrintTarget final : public Target {
 public:
  Result<LastRows> take_over(const TargetWriter&) override { return LastRows(); }
  Status write(std::span<const OutputRow> rows) override {
    for (const OutputRow& row : rows) diag::write(diag::Level::info, row.value);
    return {};
  }
};

/// The password or token of the table; "" if it has none. Its other files have to be readable, too.
Result<std::string> read_secret(const OutsideTable& table, const FileAccess& access) {
  std::string secret = table.option("password") + table.option("token");  // they exclude each other
  for (const auto& [option, file] : table.options) {
    if (!option.ends_with("-file") || file.empty()) continue;
    TRY_ASSIGN(const std::string path, access.secret_path(option, file));
    const auto line = read_secret_file(path);
    if (!line) return Error(line.code(), "job", "'" + option + "': " + path + " " + line.error().detail);
    if (option != "password-file" && option != "token-file") continue;
    TRY(check_secret_destinations(table, SecretPolicy::of_process()));
    secret = *line;
  }
  return secret;
}

MadeTarget make_for_connector(const TargetSetup& setup) {
  static constexpr std::array kMakers = {
#define WEIR_CONNECTOR(declare, make) make,
#include "processor/sinks/connectors/connectors.def"
#undef WEIR_CONNECTOR
  };
  return kMakers.at(&setup.table.outside->traits() - outside_connectors().data())(setup);
}

}  // namespace

MadeTarget make_blackhole_target(const TargetSetup& /*setup*/) { return {std::make_unique<BlackholeTarget>()}; }

MadeTarget make_print_target(const TargetSetup& /*setup*/) { return {std::make_unique<PrintTarget>()}; }

std::vector<std::string> TargetSetup::secrets() const {
  Touches touches;
  touches.add_written(table);
  touches.passwords.push_back(secret);
  return std::move(touches.passwords);
}

Result<TargetSetup> target_setup(const Table& table, const FileAccess& access, const TargetJob& job) {
  // The system would end such a text at the NUL, and so use something other than what was checked.
  for (const auto& [option, value] : table.outside->options)
    if (value.find('\0') != std::string::npos)
      return Error(ErrorCode::invalid_argument, "job", "'" + option + "' contains a NUL character; remove it");
  TRY_ASSIGN(const std::string secret, read_secret(*table.outside, access));
  const int64_t timeout_ms = parse_duration(table.outside->option("timeout"), DurationStyle::flink).value_or(30'000);
  return TargetSetup{table, access, job, secret, std::chrono::milliseconds(timeout_ms)};
}

MadeTarget make_target(const Table& table, const FileAccess& access, const TargetJob& job) {
  TRY_ASSIGN(const TargetSetup setup, target_setup(table, access, job));
  MadeTarget made = make_for_connector(setup);
  if (!made) return Error(made.code(), made.error().where, hide_secrets(made.error().detail, setup.secrets()));
  (*made)->secrets = setup.secrets();
  return made;
}

}  // namespace weir::processor
