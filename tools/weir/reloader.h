#pragma once
#include <functional>
#include <vector>

#include "base/io/runtime.h"
#include "base/service/service.h"
#include "tools/weir/service_manager.h"

namespace weir::main {

/// Reads at once what a node otherwise reads again from time to time, for SIGHUP and POST /-/reload. Lives on the event
/// loop.
class Reloader final : public service::Service {
 public:
  using Done = std::function<void(Status)>;
  using Part = std::function<void(const Done&)>;
  Reloader(io::Runtime& loop, std::vector<Part> parts, ServiceManager& manager)
      : loop_(loop), manager_(manager), parts_(std::move(parts)) {}

  void add_routes(service::RouteTable& routes) override;
  void start() override { serving_ = true; }
  void stop(std::function<void()> done) override {
    serving_ = false;
    done();
  }

  /// Logs the outcome. A part that fails keeps no other from being reloaded.
  void reload(const service::Respond& respond);

 private:
  io::Runtime& loop_;
  ServiceManager& manager_;
  const std::vector<Part> parts_;
  bool serving_ = false;
};

}  // namespace weir::main
