#pragma once
#include "base/io/background_work.h"
#include "base/service/loss_tally.h"
#include "tools/services/mirror/desk.h"

namespace weir::mirror {

/// Gathers the facts on all mirrors every two seconds and on request, and has them assessed beside the event loop.
/// Lives on the event loop, for one term of leadership.
class Watch {
 public:
  Watch(service::Node& node, const Host& host, StateStore& store, const Desk& desk, AskNodes ask_nodes);
  ~Watch();

  /// Call it when the store has changed.
  void wake();
  /// Responds with a MirrorStatus, or with the MirrorList if the name is empty, from facts that are newer than the
  /// call.
  void status(const std::string& mirror, const auth::Rights& rights, const service::Respond& respond);
  void record(const std::string& mirror, const Incident& incident, const StateStore::Done& done);

  void add_findings(service::Findings& out) const;
  void add_metrics(metrics::Exposition& out) const;
  void add_losses(std::vector<service::Loss>& out);

 private:
  struct Question {
    std::string mirror;
    auth::Rights rights;
    service::Respond respond;
  };
  void look();
  std::vector<MirrorFacts> facts();
  service::Reply reply_to(const Question& question) const;

  service::Node& node_;
  const Host& host_;
  StateStore& store_;
  const Desk& desk_;
  const AskNodes ask_nodes_;
  std::vector<MirrorStatus> latest_;
  std::vector<Question> waiting_, served_;  // by the next look, and by the present one
  bool looking_ = false;
  service::LossTally losses_{node_.node_id()};
  std::set<std::string> new_losses_;  // the topics whose losses the ledger has not fetched yet
  /// Only `work_` uses them.
  const std::shared_ptr<std::map<std::string, Assessment>>
      assessments_ = std::make_shared<std::map<std::string, Assessment>>();
  io::BackgroundWork work_{node_.runtime};
  io::Timer timer_{[this] { look(); }};
  Lifetime term_;
};

}  // namespace weir::mirror
