#pragma once
#include <algorithm>

#include "base/config/dead_letter_keys.h"
#include "base/service/owner.h"
#include "broker/api/api.h"

namespace weir::broker {

/// Makes the sender of an AlterConfigs or IncrementalAlterConfigs the owner of the dead letters that it configures.
/// Only a user with all rights can name another owner, as a restore does.
template <class Request>
void note_letter_owner(const ApiRequest& request, Request& body) {
  if (request.from_peer) return;
  for (auto& resource : body.resources) {
    if (static_cast<replication::ConfigType>(resource.resource_type) != replication::ConfigType::group) continue;
    const auto is_owner = [](const auto& c) { return c.name == config::kLetterOwnerKey; };
    const auto is_setting = [](const auto& c) {
      return c.name == config::kLetterTopicKey || c.name == config::kLetterCopyKey;
    };
    if (std::ranges::any_of(resource.configs, is_owner) ? request.unlimited()
                                                        : std::ranges::none_of(resource.configs, is_setting))
      continue;
    std::erase_if(resource.configs, is_owner);
    if (!request.unlimited()) {
      resource.configs.push_back(
          {.name = config::kLetterOwnerKey, .value = service::owner_field(service::Owner{request.rights().who()})});
    } else if constexpr (requires { resource.configs[0].config_operation; }) {
      constexpr int8_t kDeleteSetting = 1;
      resource.configs.push_back({config::kLetterOwnerKey, kDeleteSetting, std::nullopt});
    }
  }
}

}  // namespace weir::broker
