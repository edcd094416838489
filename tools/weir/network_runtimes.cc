#include "tools/weir/network_runtimes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/io/backends/make_runtime.h"
#include "base/text/diag.h"
#include "base/util/machine_limits.h"

namespace weir::main {

int network_thread_count(int setting, int processors) {
  // Four threads bring one event loop more requests than it can take, also with TLS.
  constexpr int kDefaultMax = 4, kSettingMax = 64;
  if (setting >= 0) return std::min(setting, kSettingMax);
  return processors <= 2 ? 0 : std::min(processors / 2, kDefaultMax);
}

io::Runtimes open_network_runtimes(const config::BrokerConfig& config, const io::Runtime& loop) {
  const int count = network_thread_count(config.num_network_threads, machine_processors());
  if (count < config.num_network_threads)
    WEIR_WARN("num.network.threads is {}, but a node has at most {}", config.num_network_threads, count);
  io::Runtimes runtimes;
  while (std::cmp_less(runtimes.size(), count)) {
    std::string why;
    auto runtime = io::make_runtime(io::runtime_choice(loop), why);
    if (!runtime) {
      WEIR_WARN("only {} of {} network threads can start: {}; raise that limit, or lower num.network.threads",
                runtimes.size(), count, runtime.error().message());
      break;
    }
    runtimes.push_back(std::move(*runtime));
  }
  return runtimes;
}

}  // namespace weir::main
