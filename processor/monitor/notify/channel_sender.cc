#include "processor/monitor/notify/channel_sender.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <cstdlib>
#include <optional>
#include <set>
#include <sstream>
#include <thread>

#include <fmt/format.h>

#include "base/http/http_pool.h"
#include "base/text/secret_file.h"
#include "base/util/types.h"
#include "processor/functions/child_process.h"
#include "processor/monitor/notify/channels.h"
#include "processor/monitor/notify/mail_sender.h"
#include "processor/monitor/notify/record_sender.h"

namespace weir::processor::monitor {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using processor::alert::ChannelRequest;
using processor::alert::Notification;
using processor::alert::Outcome;

constexpr auto kAttemptTimeout = std::chrono::seconds(10);
constexpr auto kPauseFirst = std::chrono::milliseconds(500), kPauseMax = std::chrono::milliseconds(60'000);
constexpr size_t kInFlightMax = 1000;
constexpr size_t kWorkers = 4;
constexpr auto kCommandTimeout = std::chrono::seconds(30);

WallMillis wall_now() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
}

/// A setting of a channel. Secrets are read for every attempt, so a new one needs no restart.
Result<std::string> value_of(const processor::alert::Channel& channel, const std::string& name) {
  auto find = [&channel](const std::string& key) {
    auto it = channel.settings.find(key);
    return it == channel.settings.end() ? std::string() : it->second;
  };
  if (const std::string file = find(name + "_file"); !file.empty()) {
    const char* folder = std::getenv("WEIR_SECRETS_DIR");
    if (!folder)
      return Error(ErrorCode::not_found, "channel", fmt::format("`{}_file`: WEIR_SECRETS_DIR is not set", name));
    auto line = read_secret_file(fmt::format("{}/{}", folder, file));
    if (line) return line;
    return Error(
        line.code(), "channel",
        fmt::format("`{}_file`: {} in the folder that WEIR_SECRETS_DIR names {}", name, file, line.error().detail));
  }
  if (const std::string variable = find(name + "_env"); !variable.empty()) {
    if (const char* value = std::getenv(variable.c_str())) return std::string(value);
    return Error(ErrorCode::not_found, "channel", fmt::format("`{}_env`: {} is not set", name, variable));
  }
  return find(name);
}

/// The program gets the notification on its standard input, and its id, by which it can drop what comes twice.
Attempt run_command(const std::string& program, const std::string& id, const std::string& body,
                    const std::atomic<bool>& stopped) {
  auto child = processor::ChildProcess::start({program, id}, {.time = kCommandTimeout});
  if (!child) return {child.error().detail, true};
  const Status ended = (*child)->finish(body, stopped);
  return ended ? Attempt{} : Attempt{"its program " + ended.error().detail, true};
}

}  // namespace

struct ChannelSender::Core {
  explicit Core(service::Node& node) : command(node.config.weir_alert_command), records(node) {}

  const std::string command;
  std::atomic<size_t> in_flight = 0;
  uint64_t withdrawn = 0;  // grows with each withdrawal; earlier deliveries end
  asio::io_context context{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
  std::string external_url;
  std::atomic<bool> stopped = false;
  std::thread thread;
  std::optional<asio::thread_pool> workers;  // for attempts that block; from the first one on
  HttpPool http;
  std::set<std::shared_ptr<Delivery>> writing;  // to topics: the node may drop their callbacks, even after our end
  RecordSender records;
};

/// One notification, attempt after attempt. Its pending operation keeps it alive.
class ChannelSender::Delivery : public std::enable_shared_from_this<Delivery> {
 public:
  Delivery(Core& core, Notification n, std::function<void(Outcome)> done)
      : core_(core),
        withdrawn_(core.withdrawn),
        notification_(std::move(n)),
        done_(std::move(done)),
        timer_(core.context) {
    ++core_.in_flight;
  }
  ~Delivery() { --core_.in_flight; }

  void attempt() {
    auto request = processor::alert::channel_request(
        notification_, core_.external_url,
        [this](const std::string& name) { return value_of(notification_.settings, name); }, wall_now());
    if (!request) return finish(request.error().detail);
    switch (request->transport) {
      case processor::alert::Transport::http:
        return attempt_http(std::move(*request));
      case processor::alert::Transport::smtp:
        return attempt_on_worker(
            [mail = std::move(*request)](const std::atomic<bool>& stopped) { return send_mail(mail, stopped); });
      case processor::alert::Transport::topic:
        core_.writing.insert(shared_from_this());
        return core_.records.send(std::move(*request), notification_.group_key, [weak = weak_from_this()](Attempt a) {
          if (auto self = weak.lock()) self->conclude(std::move(a));
        });
      case processor::alert::Transport::command:
        if (core_.command.empty()) return finish("its program is missing: set weir.alert.command on all nodes");
        return attempt_on_worker([program = core_.command, id = notification_.id,
                                  body = std::move(request->body)](const std::atomic<bool>& stopped) {
          return run_command(program, id, body, stopped);
        });
    }
  }

 private:
  using BlockingAttempt = std::function<Attempt(const std::atomic<bool>& stopped)>;

  void attempt_on_worker(BlockingAttempt attempt) {
    if (!core_.workers) core_.workers.emplace(kWorkers);
    asio::post(*core_.workers, [self = shared_from_this(), attempt = std::move(attempt)] {
      self->conclude(attempt(self->core_.stopped));
    });
  }

  /// From any thread.
  void conclude(Attempt attempt) {
    asio::post(core_.context, [self = shared_from_this(), attempt = std::move(attempt)] {
      self->core_.writing.erase(self);
      attempt.temporary ? self->retry(attempt.problem) : self->finish(attempt.problem);
    });
  }

  void attempt_http(ChannelRequest request) {
    const auto url = HttpUrl::parse(request.url);
    if (!url) return finish("its URL does not have the form http://HOST/… or https://HOST/…");
    core_.http.send({*url, request.headers, std::move(request.body), kAttemptTimeout},
                    [self = shared_from_this()](const Result<HttpReply>& reply) { self->conclude(judge(reply)); });
  }

  static Attempt judge(const Result<HttpReply>& reply) {
    if (!reply) return {reply.error().detail, reply.code() == ErrorCode::connection_failed};
    const unsigned status = reply->status;
    if (status / 100 == 2) return {};
    return {fmt::format("it answered {}", status), status == 429 || status / 100 == 5};
  }

  void retry(const std::string& why) {
    if (wall_now() + pause_.count() >= notification_.give_up_ms) return finish(why);
    timer_.expires_after(pause_);
    pause_ = std::min(pause_ * 3 / 2, kPauseMax);
    timer_.async_wait([self = shared_from_this()](error_code e) {
      if (!e && self->withdrawn_ == self->core_.withdrawn) self->attempt();
    });
  }

  void finish(const std::string& problem) {
    if (withdrawn_ == core_.withdrawn) done_({notification_.channel, notification_.id, problem});
  }

  Core& core_;
  const uint64_t withdrawn_;
  Notification notification_;
  std::function<void(Outcome)> done_;
  asio::steady_timer timer_;
  std::chrono::milliseconds pause_ = kPauseFirst;
};

ChannelSender::ChannelSender(service::Node& node) : core_(std::make_unique<Core>(node)) {}

void ChannelSender::stop(std::function<void()> done) {
  core_->records.stop();
  done();
}

ChannelSender::~ChannelSender() {
  core_->stopped = true;
  core_->context.stop();
  if (core_->thread.joinable()) core_->thread.join();
}

/// Most nodes never send, so they do not have the thread.
void ChannelSender::start_threads() {
  core_->thread = std::thread([core = core_.get()] { core->context.run(); });
}

void ChannelSender::send(Notification notification, std::function<void(Outcome)> done) {
  if (!core_->thread.joinable()) start_threads();
  asio::post(core_->context, [core = core_.get(), n = std::move(notification), done = std::move(done)]() mutable {
    if (core->in_flight >= kInFlightMax) return done({n.channel, n.id, "too many notifications are being sent"});
    std::make_shared<Delivery>(*core, std::move(n), std::move(done))->attempt();
  });
}

void ChannelSender::set_external_url(std::string url) {
  asio::post(core_->context,
             [core = core_.get(), url = std::move(url)]() mutable { core->external_url = std::move(url); });
}

void ChannelSender::withdraw_all() {
  asio::post(core_->context, [core = core_.get()] { ++core->withdrawn; });
}

}  // namespace weir::processor::monitor
