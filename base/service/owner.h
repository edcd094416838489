#pragma once
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/service/node.h"

namespace weir::service {

/// What a job, a rule or a receiver uses in the name of its owner.
struct Access {
  std::set<std::string> reads{}, writes{};  // topics
  std::set<std::string> uses{};             // auth::kFiles and its like, which need Alter
  std::set<std::string> groups{};           // whose offsets are read, which needs Describe
  bool operator==(const Access&) const = default;

  /// With a node, a topic to write that does not exist also needs Create; that works only on the event loop. Errors:
  /// the first denial, which does not tell whether a topic exists unless the user may write to it.
  Status require(const auth::Rights& rights, const Node* node = nullptr) const;
  /// The same without recording a denial: "Read on Topic orders", or empty if nothing is missing.
  std::string lacking(const auth::Rights& rights, const Node* node = nullptr) const;
};

struct Owner {
  auth::Identity who;
  Access access{};
  bool operator==(const Owner&) const = default;
};

/// The owner of what a request creates; see Node::owner_for().
std::optional<Owner> owner_for(const auth::Rights& rights, Access access = {});
/// The principal against whose share a stored thing counts; empty without a login.
inline std::string share_holder(const auth::Rights& rights) {
  return rights.of_node() || rights.who().principal == auth::kAnonymous ? "" : rights.who().principal;
}
inline auth::Rights rights_of(const Node& node, const std::optional<Owner>& owner) {
  return owner ? auth::Rights(node.authority, owner->who) : auth::Rights();
}

/// An owner as the field or header of a record. The text beside such a field is never searched
/// for a comment.
std::string owner_field(const std::optional<Owner>& owner);
/// What cannot be read belongs to the anonymous user, never to the cluster.
std::optional<Owner> owner_of_field(std::string_view field);

/// A script or file that was stored without that field has its owner in a comment in the last line. This removes the
/// comment, which begins with `comment`.
std::optional<Owner> take_owner(std::string& text, std::string_view comment);

}  // namespace weir::service
