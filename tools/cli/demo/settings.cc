#include "tools/cli/demo/settings.h"

#include <charconv>
#include <cstdlib>

#include <fmt/format.h>

#include "tools/cli/session.h"
#include "tools/cluster/node_settings.h"

namespace weir::cli::demo {
namespace {

constexpr const char* kKafkaPortVariable = "WEIR_DEMO_KAFKA_PORT";
constexpr const char* kHttpPortVariable = "WEIR_DEMO_HTTP_PORT";

/// Leaves `value` alone if the variable is not set or empty.
template <class T>
Status read_variable(const char* name, T min, T max, T& value) {
  const char* set = std::getenv(name);
  const std::string_view text = set != nullptr ? set : "";
  if (text.empty()) return {};
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (code == std::errc() && end == text.data() + text.size() && value >= min && value <= max) return {};
  return failed(fmt::format("{}={}: expected a number from {} to {}", name, text, min, max));
}

Status check_port(int port, const char* variable) {
  if (cluster::is_free(port)) return {};
  return failed(
      fmt::format("port {} is in use or reserved; stop the program that listens there (another demo, or a cluster: "
                  "`weir cluster down`), or choose other ports with {}",
                  port, variable));
}

}  // namespace

Result<DemoSettings> read_settings(bool with_receiver) {
  DemoSettings s;
  TRY(read_variable(kKafkaPortVariable, 1, 65'523, s.kafka_port));
  TRY(read_variable(kHttpPortVariable, 1, 65'526, s.http_port));
  TRY(read_variable("WEIR_DEMO_RATE", 0.001, 1e9, s.rate));
  for (int port = s.kafka_port; port < s.kafka_port + kLocalNodes; ++port) {
    if ((port >= s.http_port && port < s.http_port + kLocalNodes) || (with_receiver && port == s.receiver_port()))
      return failed(fmt::format("{} and {} both need port {}; move them further apart", kKafkaPortVariable,
                                kHttpPortVariable, port));
    TRY(check_port(port, kKafkaPortVariable));
  }
  for (int i = 0; i < kLocalNodes; ++i) TRY(check_port(s.http_port + i, kHttpPortVariable));
  if (with_receiver) TRY(check_port(s.receiver_port(), kHttpPortVariable));
  return s;
}

}  // namespace weir::cli::demo
