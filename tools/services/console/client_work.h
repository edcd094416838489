#pragma once
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "base/io/blocking_task.h"
#include "base/io/runtime.h"
#include "base/service/loss_tally.h"
#include "base/service/service.h"
#include "tools/admin/client/client.h"
#include "tools/services/console/output.h"

namespace weir::console {

/// Serves routes whose work is that of a Kafka client. Each request gets a thread and a client of the node's own
/// cluster, which acts for the request's user. So it passes the same checks as any other client, and an idle node pays
/// nothing.
class ClientWork final : public service::Service {
 public:
  /// This many requests of each kind run at a time. Streams are counted apart, so that searches cannot keep actions
  /// out.
  static constexpr size_t kRequestsMax = 16;
  using Handler = std::function<Result<service::Reply>(client::Client&, const service::Request&)>;
  /// Calls Output::begin() unless it fails, and returns soon after Output::cancelled() is set.
  using Streamer = std::function<Status(client::Client&, const service::Request&, Output&)>;

  /// Is called on the event loop. Says where the brokers are, and how this node proves who it is.
  using Way = std::function<Result<client::ClientOptions>()>;

  ClientWork(io::Runtime& loop, BrokerId node, Way way) : loop_(loop), way_(std::move(way)), losses_(node) {}
  ~ClientWork() override;

  service::Route route(std::string method, std::string path, service::Permission permission, Handler handler);
  service::Route stream(std::string method, std::string path, service::Permission permission, Streamer streamer);

  /// For handlers, on their threads.
  void count_loss(service::Loss loss);

  void start() override { serving_ = true; }
  void stop(std::function<void()> done) override;
  void add_losses(std::vector<service::Loss>& out) override { losses_.add_to(out, loop_.wall_now()); }

 private:
  struct Work {
    bool streams = false;
    std::string user;
    std::shared_ptr<Output> output;
    io::BlockingTask<> task{"request"};
  };
  std::function<void(service::Request, service::Respond)> on_thread(Streamer run, bool streams);
  void begin(const Streamer& run, bool streams, service::Request request, const service::Respond& respond);

  io::Runtime& loop_;
  const Way way_;
  service::LossTally losses_;
  bool serving_ = false;
  std::list<Work> running_;
};

}  // namespace weir::console
