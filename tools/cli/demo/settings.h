#pragma once
#include "base/util/result.h"
#include "tools/cli/cluster/cluster.h"

namespace weir::cli::demo {

/// What the WEIR_DEMO_* variables say.
struct DemoSettings {
  int kafka_port = kLocalKafkaPort, http_port = kLocalHttpPort;  // Node 1 has these ports.
  double rate = 500;                                             // events per second
  int receiver_port() const { return http_port + 9; }
};

/// Reads the variables, and checks that the ports are free; the receiver's only if it is needed. An error names the
/// variable to change.
Result<DemoSettings> read_settings(bool with_receiver);

}  // namespace weir::cli::demo
