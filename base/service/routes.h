#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/auth/quota.h"
#include "base/auth/rights.h"
#include "base/util/result.h"

namespace weir::service {

class MemoryCredit;

struct Request {
  std::string method;  // HEAD arrives as GET
  std::string path;    // as sent
  std::string query{};
  std::string body{};
  std::string content_type{}, content_encoding{};
  std::string principal{};           // Names the sender in the log.
  std::vector<std::string> names{};  // what the capitals in the route's path stand for, decoded
  std::string address{};             // Names the sender's host in the audit log.
  auth::Rights rights{};             // the sender's
  bool charged = false;              // to the sender's quotas, where the request first arrived
  std::string action{};              // the Reply::action that the sender was allowed; the request is then audited
  /// The part of the node's memory that the body, and what is made from it, may use. It returns with the last copy.
  std::shared_ptr<MemoryCredit> credit{};
};

/// A body that is made while it is sent. Destroying it cancels the work.
class BodyStream {
 public:
  enum class State : uint8_t { more, ended, failed };
  virtual ~BodyStream() = default;
  /// Calls `take` once, on any thread, with the next bytes. Not called again before that.
  virtual void next(std::function<void(std::string, State)> take) = 0;
};

struct Reply {
  int status = 200;
  std::string body{};
  std::string content_type = "application/json; charset=utf-8";
  std::vector<std::pair<std::string, std::string>> headers{};
  std::shared_ptr<BodyStream> stream{};  // instead of the body; only over HTTP
  std::string action{};                  // see action_reply()
};
/// Called once, on any thread.
using Respond = std::function<void(Reply)>;

/// Adds a line break to the document.
Reply json_reply(std::string json, int status = 200);
Reply text_reply(int status, std::string text);
/// `{"error":{"code":…,"message":…}}`. A 403 that names a missing ACL also has `user` and `right`.
Reply error_reply(int status, std::string_view code, std::string_view message);
/// The same, with the status that fits the error's code.
Reply error_reply(const Error& error);
/// The refusal of a read that would use `outside`: files, secrets or addresses beyond the cluster. That is an action.
/// The web server repeats the request with Request::action if its sender may write and has meant to.
Reply action_reply(std::string outside);
int http_status_of(ErrorCode code);

/// What a route's operation is on.
struct Resource {
  /// `each`: the request may concern many. The handler requires the operation on each one, or leaves those out.
  enum class Named : uint8_t { here, in_path, each };
  auth::ResourceType type;
  Named named;
  const char* name = "";
};
constexpr Resource cluster(const char* name = auth::kCluster) {
  return {auth::ResourceType::cluster, Resource::Named::here, name};
}
constexpr Resource topic_named(const char* name) { return {auth::ResourceType::topic, Resource::Named::here, name}; }
/// Named by the first capitals in the route's path.
inline constexpr Resource kTopicInPath{auth::ResourceType::topic, Resource::Named::in_path},
    kGroupInPath{auth::ResourceType::group, Resource::Named::in_path};
inline constexpr Resource kEachTopic{auth::ResourceType::topic, Resource::Named::each},
    kEachGroup{auth::ResourceType::group, Resource::Named::each},
    kEachTransaction{auth::ResourceType::transactional_id, Resource::Named::each};
/// For what everybody may see who has logged in, and what the handler decides by itself.
inline constexpr Resource kNoResource{auth::ResourceType::any, Resource::Named::each};

/// What a route needs. It has no default, so no route is without one.
struct Permission {
  constexpr Permission(bool changes, auth::Operation needed, Resource on, auth::Quota charged)
      : writes(changes), operation(needed), resource(on), quota(charged) {}
  bool writes;  // it is audited, and closed to pages of other sites
  auth::Operation operation;
  Resource resource;
  auth::Quota quota;  // `none` also for routes whose work is charged as that of a Kafka client
};
constexpr Permission reads(auth::Operation operation, Resource resource, auth::Quota quota) {
  return {false, operation, resource, quota};
}
constexpr Permission writes(auth::Operation operation, Resource resource, auth::Quota quota) {
  return {true, operation, resource, quota};
}

struct Route {
  std::string method;
  /// "/v1/jobs/NAME/pause": a segment in capitals stands for any. A final "/*" stands for any further ones, or none.
  std::string path;
  Permission permission;
  /// Called on any thread, and returns at once.
  std::function<void(Request, Respond)> handle;
  /// The content types of a write's body. A form can send text/plain, so that needs a deliberate request.
  std::vector<std::string> body_types = {"application/json"};
  bool large_body = false;    // the limit for metrics applies
  bool for_commands = false;  // also served over the Kafka protocol, to the commands of `weir` and to other nodes
  /// Rewrites an error_reply() into the form of the route's protocol, whoever has refused the request; null: it stays.
  void (*word_error)(std::string_view content_type, Reply& error) = nullptr;
};

/// The topic that a request to the route concerns; empty if its permission and path do not tell.
std::string topic_of(const Route& route, std::string_view path);

/// Keeps the audit log.
class Auditor {
 public:
  /// Calls the route's handler.
  using Proceed = std::function<void(Request, Respond)>;
  virtual ~Auditor() = default;
  /// Gets every request to a route that writes, and every action, on any thread. Calls `proceed` once, now or later.
  virtual void audit(const Route& route, Request request, Respond respond, Proceed proceed) = 0;
};

/// Charges requests to the quotas of their senders.
class Meter {
 public:
  virtual ~Meter() = default;
  /// On any thread. Calls `proceed` once, now or later, or responds with 429.
  virtual void meter(auth::Quota quota, Request request, Respond respond, Auditor::Proceed proceed) = 0;
};

/// The routes of a node's services. Filled before the node starts; from then on, any thread may use it.
class RouteTable {
 public:
  /// If two routes fit a request, the earlier one gets it.
  void add(Route route) { routes_.push_back(std::move(route)); }
  void set_auditor(Auditor& auditor) { auditor_ = &auditor; }
  void set_meter(Meter& meter) { meter_ = &meter; }
  const std::vector<Route>& all() const { return routes_; }

  const Route* find(std::string_view method, std::string_view path) const;
  /// Hands the request to its route. Responds with 404 if there is none, 403 if the request's rights fall short of its
  /// permission, 415 if the body has the wrong type, and 500 if the handler throws.
  void call(Request request, const Respond& respond) const;

 private:
  std::vector<Route> routes_;
  Auditor* auditor_ = nullptr;
  Meter* meter_ = nullptr;
};

}  // namespace weir::service
