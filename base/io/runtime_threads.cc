#include "base/io/runtime_threads.h"

#include <pthread.h>

namespace weir::io {

std::vector<std::jthread> run_on_threads(const Runtimes& runtimes) {
  std::vector<std::jthread> threads;
  threads.reserve(runtimes.size());
  for (const auto& runtime : runtimes) {
    threads.emplace_back([&runtime](const std::stop_token& token) {
      pthread_setname_np(pthread_self(), "weir-network");
      const std::stop_callback stop(token, [&runtime] { runtime->post([&runtime] { runtime->stop(); }); });
      runtime->run();
    });
  }
  return threads;
}

}  // namespace weir::io
