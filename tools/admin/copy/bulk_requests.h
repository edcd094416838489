#pragma once
#include <algorithm>
#include <span>

#include "tools/admin/copy/catalog.h"

/// Requests about many topics or groups at once, with a result for each.
namespace weir::copy {

using Names = std::span<const std::string>;
using Failures = std::map<std::string, Error>;

template <class Map>
std::vector<std::string> names_in(const Map& map) {
  std::vector<std::string> out;
  out.reserve(map.size());
  for (const auto& entry : map) out.push_back(entry.first);
  return out;
}

/// The spans refer to `all`.
template <class List>
auto chunks_of(const List& all, size_t size = 200) {
  std::vector<std::span<const typename List::value_type>> out;
  for (size_t at = 0; at < all.size(); at += size) out.emplace_back(all.data() + at, std::min(size, all.size() - at));
  return out;
}

struct DescribedSettings {
  manage::SettingValues own{}, inherited{};
};
/// Reads the settings of many topics or groups.
Result<Failures> describe_many(client::Client& client, manage::Resource type, Names names,
                               const std::function<void(const std::string&, DescribedSettings)>& take);
Result<Failures> alter_many(client::Client& client, manage::Resource type,
                            const std::map<std::string, manage::SettingsEdit>& edits);

/// Calls `ask` with each coordinator and some of its groups, and again for those whose failure may pass. Its own error
/// counts for all of them. Looking up a group makes a cluster create its topic of offsets.
Failures at_coordinators(client::Client& client, std::vector<std::string> groups,
                         const std::function<Status(client::Connection&, Names, Failures&)>& ask);

}  // namespace weir::copy
