#pragma once
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/service/backend.h"
#include "base/service/routes.h"
#include "broker/diagnosis/losses/loss_ledger.h"

namespace weir::broker {

/// Takes the requests to mute and to unmute a problem, and keeps the mutes in the ledger. Lives on the event loop.
class MuteDesk {
 public:
  static constexpr size_t kMutesMax = 100, kSubjectBytesMax = 1000;
  static constexpr int64_t kForMsMax = int64_t{365} * 24 * 3600 * 1000;

  /// It calls back on the event loop.
  using Diagnose = std::function<void(service::ViewCallback<service::DiagnosisView>)>;
  MuteDesk(io::Runtime& runtime, LossLedger& ledger, Diagnose diagnose)
      : runtime_(runtime), ledger_(ledger), diagnose_(std::move(diagnose)) {}

  void add_routes(service::RouteTable& routes);
  /// The mutes whose time is not up. It ends the others, so that a clock that goes back does not revive them.
  std::vector<service::MuteView> in_force();

 private:
  Status take_mute(const service::Request& request, const service::Respond& respond);
  Status take_unmute(const service::Request& request, const service::Respond& respond);
  void commit_mute(service::MuteView mute, std::optional<int64_t> for_ms, bool present,
                   const service::Respond& respond);
  void commit_unmute(const std::string& kind, const std::string& subject, const service::Respond& respond);
  Status check_room(const LossBook::Key& key);

  io::Runtime& runtime_;
  LossLedger& ledger_;
  const Diagnose diagnose_;
};

}  // namespace weir::broker
