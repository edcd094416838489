#include "tools/cli/copy/mirror_task.h"

#include <csignal>
#include <random>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "tools/admin/client/route_call.h"
#include "tools/admin/manage/errors.h"
#include "tools/cli/progress.h"

namespace weir::cli {
namespace {

std::atomic<bool> g_mirror_interrupted{false};

/// Polls a task until it ends. Errors: resource_not_found if its node has forgotten it.
Result<mirror::TaskView> follow_task(client::Client& client, const std::string& name, std::string json,
                                     Progress& progress) {
  for (client::Patience pace(INT32_MAX, 250, &g_mirror_interrupted);;) {
    TRY_ASSIGN(auto task, JsonFields::parse<mirror::TaskView>(json));
    if (task.ended()) return task;
    if (!task.step.empty()) progress.show(task.step, task.done, task.total);
    const bool continues = pace.pause();
    TRY_ASSIGN(json, call_mirrors(client, continues ? "GET" : "DELETE", fmt::format("/{}/tasks/{}", name, task.id)));
    if (!continues) return ErrorCode::resource_not_found;
  }
}

}  // namespace

Result<std::string> call_mirrors(client::Client& client, const char* method, const std::string& path,
                                 const std::string& body) {
  auto reply = client::call_route(client, kMirrorsTopic, {method, "/v1/mirrors" + path, "", body});
  if (reply.code() != ErrorCode::not_found ||
      client::call_route(client, kMirrorsTopic, {"GET", "/v1/mirrors"}).code() != ErrorCode::not_found)
    return reply;
  return manage::failed("this cluster runs a release without mirrors; upgrade it first", ErrorCode::unsupported);
}

Result<mirror::TaskSummary> run_mirror_task(client::Client& client, const std::string& name, const std::string& action,
                                            mirror::Order order) {
  struct sigaction once {};
  once.sa_handler = [](int) { g_mirror_interrupted = true; };
  once.sa_flags = static_cast<int>(SA_RESETHAND);
  for (const int number : {SIGINT, SIGTERM}) ::sigaction(number, &once, nullptr);
  std::ignore = client.metadata(std::vector<std::string>());  // the other nodes, in case this one fails
  Progress progress;
  std::optional<client::Patience> patience;  // from the first failure on
  for (bool again = false; !g_mirror_interrupted; again = true) {
    std::random_device random;
    order.id = fmt::format("{:08x}{:08x}", random(), random());
    TRY_ASSIGN(std::string json,
               call_mirrors(client, "POST", fmt::format("/{}/{}", name, action), JsonWriter().value(order).take()));
    const auto task = follow_task(client, name, std::move(json), progress);
    if (task.code() == ErrorCode::resource_not_found) continue;
    if (!task) return task.error();
    if (task->summary) return *task->summary;
    const auto code = static_cast<ErrorCode>(task->error_code);
    if (again && action == "stop" && code == ErrorCode::not_found)
      return mirror::TaskSummary{{fmt::format("Mirror {} is stopped.", name)}};
    // A source that cannot be reached at the start is most likely a wrong address.
    if (!patience)
      patience.emplace(
          action == "start" && code == ErrorCode::connection_failed && !again ? 0 : client.options().retry_ms, 2000);
    if (!(error_is_retriable(code) || code == ErrorCode::cancelled) || !patience->pause())
      return manage::failed(task->error, code);
  }
  return manage::failed(
      fmt::format("interrupted; `weir mirror status {}` shows where it stands, and the same command continues", name));
}

}  // namespace weir::cli
