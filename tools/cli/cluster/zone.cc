#include <cstdlib>

#include <fmt/format.h>

#include "base/http/http_client.h"
#include "base/text/json_fields.h"
#include "base/text/secret_file.h"
#include "base/text/url_text.h"
#include "tools/admin/manage/errors.h"
#include "tools/cli/commands.h"
#include "tools/cli/session.h"

namespace weir::cli {
namespace {

/// A Node of Kubernetes, or the Status that explains a refusal.
struct KubernetesObject {
  struct Metadata {
    std::map<std::string, std::string> labels;
    void fields(JsonFields& v) const { v.field("labels", labels); }
  };
  Metadata metadata;
  std::string message;
  void fields(JsonFields& v) const { v.field("metadata", metadata).field("message", message); }
};

/// A request to the API server of this pod's cluster, in the name of the pod's service account.
Result<HttpRequest> kubernetes_request(const std::string& target) {
  const char* host = std::getenv("KUBERNETES_SERVICE_HOST");
  const char* port = std::getenv("KUBERNETES_SERVICE_PORT");
  if (host == nullptr || port == nullptr)
    return manage::usage("this command works only in a pod of Kubernetes; elsewhere, set broker.rack yourself");
  const std::string account = "/var/run/secrets/kubernetes.io/serviceaccount/";
  const auto token = read_secret_file(account + "token");
  if (!token) return manage::failed("there is no token in " + account + "; mount the pod's service account");
  HttpRequest request{.url = {"https", host, port, target}};
  request.headers.emplace_back("Authorization", "Bearer " + *token);
  request.reply_bytes_max = size_t{8} << 20;
  request.config.ca_file = account + "ca.crt";
  request.config.follow_redirects = false;
  return request;
}

Status print_machine_label(const std::string& machine, const std::string& label) {
  TRY_ASSIGN(HttpRequest request, kubernetes_request("/api/v1/nodes/" + url_encoded(machine)));
  const auto reply = HttpClient().send(std::move(request));
  if (!reply) return manage::failed("the API server of Kubernetes: " + reply.error().detail, reply.code());
  auto object = JsonFields::parse<KubernetesObject>(reply->body);
  if (!object || reply->status != 200) {
    return manage::failed(fmt::format("the API server responded {}: {}; try `kubectl get node {}` as the pod's account",
                                      reply->status, object ? object->message : "not JSON", machine));
  }
  const std::string& value = object->metadata.labels[label];
  if (value.empty()) {
    return manage::failed(
        fmt::format("the machine {0} has no label {1}; add it with `kubectl label node {0} {1}=ZONE`", machine, label));
  }
  fmt::print("{}\n", value);
  return {};
}

}  // namespace

void add_zone(Command& app) {
  auto* cmd = app.add_subcommand("zone", "In a pod of Kubernetes, print the zone of a machine, for broker.rack");
  struct Args {
    std::string machine, label = "topology.kubernetes.io/zone";
  };
  auto args = std::make_shared<Args>();
  cmd->add_option("MACHINE", &args->machine, "The name of the Kubernetes node")->required();
  cmd->add_option("--label", &args->label, "The label that holds the zone");
  cmd->on_run([args] { return report_status(print_machine_label(args->machine, args->label)); });
}

}  // namespace weir::cli
