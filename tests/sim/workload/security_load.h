#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "replication/metadata/image.h"
#include "tests/sim/workload/scripted_client.h"

namespace weir::sim {

class SimCluster;

/// Sets, changes and removes ACLs, users and quotas through any broker. It settles only if all nodes have the same
/// ones: those that were acknowledged last, and no others.
class SecurityLoad final : public ScriptedClient {
 public:
  SecurityLoad(SimWorld& world, SimCluster& cluster, Ledger& ledger, const std::string& name);
  bool settled(std::string& why) override;

 private:
  enum class Kind : uint8_t { acl, user, quota };
  /// One ACL, user or quota. Its value is 0 while it does not exist.
  struct Item {
    Kind kind;
    std::string name;
    int acknowledged = 0;
    std::set<int> doubtful{};  // values of requests that may yet take effect; with one, the item is left alone
  };
  using Values = std::map<std::string, int>;  // by the item's name

  Script run();
  Script change_acl(std::string name, int value);
  Script change_user(std::string name, int value);
  Script change_quota(std::string name, int value);
  static Values values_in(const replication::MetadataImage& image);
  bool agrees(Values values, std::string& why) const;

  SimCluster& cluster_;
  std::vector<Item> items_;
  bool acknowledged_ = false, ended_ = false;
};

}  // namespace weir::sim
