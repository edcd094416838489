#pragma once
#include "tools/admin/copy/catalog.h"

/// Whether a copy of a topic would be open to people whom its original refuses. No I/O.
namespace weir::copy {

inline constexpr const char* kAllowPublicHelp = "Also copy topics that lose the protection of their ACLs by it";

/// Finds the ACLs that cover a topic.
class TopicAcls {
 public:
  explicit TopicAcls(const std::optional<std::set<auth::Acl>>& acls);
  std::vector<const auth::Acl*> covering(const std::string& topic) const;

 private:
  std::multimap<std::string, auth::Acl> literal_, prefixed_;
  std::set<size_t> prefix_sizes_;
};

/// What the destination's administrator has allowed a named user is no exposure, unless the origin denies it by name.
/// Whatever is unknown counts as closed at the origin, and as open at the destination.
class Exposure {
 public:
  Exposure(const Access& origin, const Access& destination);
  /// The cause and its remedy, as a clause. Nothing if reading and writing the topic stay as restricted as they are.
  std::optional<std::string> of(const std::string& topic) const;

 private:
  struct Side {
    explicit Side(const Access& access);
    bool has_authorizer, is_hidden;
    std::optional<bool> open_by_default;
    TopicAcls acls;
  };
  Side origin_, destination_;
};

/// Says that a topic is held back for this cause. It blocks.
Note exposure_note(const std::string& topic, const std::string& cause);

}  // namespace weir::copy
