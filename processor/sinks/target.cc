#include "processor/sinks/target.h"

#include <fstream>

namespace weir::processor {
namespace {

class BlackholeTarget final : public Target {
 public:
  Result<LastRows> take_over(const TargetWriter&) override { return LastRows(); }
  Status write(std::span<const OutputRow>) override { return {}; }
};

}  // namespace

Result<std::unique_ptr<Target>> make_target(const Table& table) {
  std::string secret;
  for (const char* name : {"password-file", "token-file"}) {
    const std::string& file = table.outside->option(name);
    if (file.empty()) continue;
    std::ifstream in(file);
    if (!in || !std::getline(in, secret))
      return Error(ErrorCode::not_found, "job",
                   "'" + std::string(name) + "': " + file + " cannot be read on this node");
  }
  const std::pair<const char*, MadeTarget (*)(const Table&, const std::string&)> kinds[] = {
      {"jdbc", make_postgres_target},
      {"redis", make_redis_target},
      {"http", make_http_target},
      {"influxdb", make_influx_target},
      {"prometheus", make_prometheus_target},
      {"filesystem", make_file_target},
      {"blackhole", [](const Table&, const std::string&) -> MadeTarget {
         return std::unique_ptr<Target>(std::make_unique<BlackholeTarget>());
       }}};
  for (const auto& [name, make] : kinds)
    if (table.outside->connector == name) return make(table, secret);
  return Error(ErrorCode::unsupported, "job", "no connector '" + table.outside->connector + "'");
}

}  // namespace weir::processor
