#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/tls/context.h"

namespace weir::tls {

/// Two contexts of a node that stand for the ends of a connection to another node with the same settings.
struct Pairing {
  size_t client = 0, server = 0;  // places in a list of contexts
  std::string listener;
  std::string host{};       // that the server's certificate must name; empty: it is unknown
  bool names_user = false;  // the client's certificate is its login
  std::string failure{};    // Says why the last handshake between the contexts in use failed.

  /// See try_handshake(). An error names the listener.
  Result<std::string> meet(const Context& as_client, const Context& as_server) const;
};

/// One look at the files of all contexts of a node. New files are refused if they would break a pairing that works.
class Renewal {
 public:
  Renewal(std::vector<std::shared_ptr<Context>> contexts, std::vector<Pairing> pairings)
      : contexts_(std::move(contexts)), pairings_(std::move(pairings)) {}

  /// Reads the files and tries them. Blocks, and changes no context.
  void prepare();
  /// Puts the files that have passed into use. Returns for each context whether it has changed, or why it has not.
  std::vector<Result<bool>> apply(const std::function<bool(const std::string& principal)>& may_act_as_node);
  /// After apply(), with their current failures.
  const std::vector<Pairing>& pairings() const { return pairings_; }

 private:
  struct Trial {
    size_t pairing;
    Result<std::string> before, after;
  };
  bool changes(size_t context) const { return next_[context] && *next_[context]; }
  void refuse(const Pairing& pairing, const Error& why);

  std::vector<std::shared_ptr<Context>> contexts_;
  std::vector<Pairing> pairings_;
  std::vector<Result<std::shared_ptr<const Context>>> next_;  // by context
  std::vector<Trial> trials_;
};

}  // namespace weir::tls
