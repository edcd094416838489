#include "tools/weir/former/log_dirs.h"

#include <unistd.h>

#include <string>

#include "base/text/diag.h"
#include "broker/setup/log_dir.h"

namespace weir::main {

void keep_literal_log_dir(config::Values literal, config::BrokerConfig& config) {
  const auto is_formatted = [](const std::string& dir) {
    return !dir.empty() && ::access((dir + "/meta.properties").c_str(), F_OK) == 0;
  };
  const std::string meant = broker::log_dir_of(config);
  const std::string used = literal[config.log_dirs.empty() ? "log.dir" : "log.dirs"];
  if (is_formatted(meant) || !is_formatted(used)) return;
  WEIR_WARN(
      "the log directory is set to {0}, but the data is in {1}, which stays in use; stop the node and move it to {0}",
      meant, used);
  config.log_dirs = {used};
}

}  // namespace weir::main
