#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/service/backend.h"
#include "web/http/access.h"
#include "web/http/assets.h"
#include "web/live/hub.h"

namespace weir::web {

struct HttpRequest {
  std::string method;  // "GET", "HEAD", "POST", …
  std::string target;  // path and query as sent
  std::string content_type;
  std::string content_encoding;
  std::string body;
  AccessRequest access;  // views into the request's headers, valid only until handle() returns
};

struct HttpReply {
  int status = 200;
  std::string content_type = "application/json; charset=utf-8";
  std::string body;
  const Asset* asset = nullptr;  // instead of the body
  std::vector<std::pair<std::string, std::string>> headers;
};

/// Maps HTTP requests to responses. One per server, on the web thread.
class Routes {
 public:
  Routes(Hub& hub, Backend& backend, AccessRules rules, std::shared_ptr<Loop> loop)
      : hub_(hub), backend_(backend), rules_(std::move(rules)), loop_(std::move(loop)) {}

  /// `done` is called once, now or later, on the web thread.
  void handle(const HttpRequest& request, std::function<void(HttpReply)> done);
  const AccessRules& rules() const { return rules_; }
  /// Whether the target takes metrics, whose bodies may be larger than others.
  static bool takes_metrics(std::string_view target);

 private:
  using Done = std::function<void(HttpReply)>;
  void get(const HttpRequest& request, std::string_view path, std::string_view query, Done done);
  void get_v1(std::string_view path, std::string_view query, Done done);
  void write(const HttpRequest& request, std::string_view path, Done done);
  void push_metrics(const HttpRequest& request, std::string_view path, Done done);
  std::string writes_taken() const;
  void send_command(Command command, const AccessRequest& access, Done done);

  Hub& hub_;
  Backend& backend_;
  AccessRules rules_;
  std::shared_ptr<Loop> loop_;
};

HttpReply error_reply(int status, std::string_view code, std::string_view message);
/// For the backend: takes its reply on any thread, and gives it to `done` on the web thread.
std::function<void(JsonReply)> reply_on(std::shared_ptr<Loop> loop, std::function<void(HttpReply)> done);
/// Decode escapes such as "%20"; malformed ones are left as they are. A "+" is a plain character in a path (RFC 3986
/// §3.3) and a space only in a query, as forms write it.
std::string path_decode(std::string_view text);
std::string query_decode(std::string_view text);
/// Value of `name` in "a=1&b=2", decoded; empty if absent.
std::string query_value(std::string_view query, std::string_view name);

}  // namespace weir::web
