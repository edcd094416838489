#include "tools/services/console/client_work.h"

#include <algorithm>
#include <utility>

#include "base/util/shares.h"

namespace weir::console {

ClientWork::~ClientWork() {
  stop([] {});
  for (Work& work : running_) work.task.join();
}

void ClientWork::stop(std::function<void()> done) {
  serving_ = false;
  for (const Work& work : running_) work.output->cancel();
  done();  // the threads may be waiting for this event loop, so they are joined after it has stopped
}

void ClientWork::count_loss(service::Loss loss) {
  loop_.post([this, loss = std::move(loss)] { losses_.count(loss, loop_.wall_now()); });
}

service::Route ClientWork::route(std::string method, std::string path, service::Permission permission,
                                 Handler handler) {
  auto run = [handler = std::move(handler)](client::Client& client, const service::Request& request,
                                            Output& output) -> Status {
    TRY_ASSIGN(service::Reply reply, handler(client, request));
    output.begin(std::move(reply), false);
    return {};
  };
  return {std::move(method), std::move(path), permission, on_thread(std::move(run), false)};
}

service::Route ClientWork::stream(std::string method, std::string path, service::Permission permission,
                                  Streamer streamer) {
  return {std::move(method), std::move(path), permission, on_thread(std::move(streamer), true)};
}

std::function<void(service::Request, service::Respond)> ClientWork::on_thread(Streamer run, bool streams) {
  return [this, run = std::move(run), streams](service::Request request, service::Respond respond) {
    loop_.post([this, run, streams, request = std::move(request), respond = std::move(respond)]() mutable {
      begin(run, streams, std::move(request), respond);
    });
  };
}

void ClientWork::begin(const Streamer& run, bool streams, service::Request request, const service::Respond& respond) {
  Result<client::ClientOptions> way = way_();
  if (!way) {
    return respond(
        service::error_reply(503, "unavailable", "this node cannot connect to its own cluster: " + way.error().detail));
  }
  client::ClientOptions options = std::move(*way);
  if (!serving_ || options.bootstrap.empty())
    return respond(service::error_reply(503, "unavailable", "this node is not serving yet; use another one"));
  Shares alike;
  for (const Work& other : running_) alike.take(other.user, other.streams == streams ? 1 : 0);
  if (!alike.has_room(request.rights.who().principal, kRequestsMax)) {
    return respond(service::error_reply(429, "limit_reached",
                                        "this node is busy with other requests like this one; try again in a moment"));
  }
  const auto output = std::make_shared<Output>(respond);
  // A read that waits for a frozen node leaves time for another attempt, at the next leader.
  options.connection.connect_timeout_ms = 2'000;
  options.connection.request_timeout_ms = streams ? 4'000 : 10'000;
  options.connection.client_id = "weir-dashboard";
  if (!request.rights.of_node()) options.connection.act_for = request.rights.who();
  options.retry_ms = 10'000;
  options.stop = options.connection.abandon = &output->cancelled();
  const auto work = running_.emplace(running_.end());
  work->streams = streams;
  work->user = request.rights.who().principal;
  work->output = output;
  auto serve = [output, run, options = std::move(options), request = std::move(request)] {
    client::Client client(options);
    return run(client, request, *output);
  };
  work->task.start(std::move(serve), [this, work, output](const Status& result) {
    output->end(result);
    loop_.post([this, work] {
      work->task.join();
      running_.erase(work);
    });
  });
}

}  // namespace weir::console
