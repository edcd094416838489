#pragma once
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace weir::auth {

/// What a request is charged to. All but `none` also count as request time.
enum class Quota : uint8_t { none, time, produce, fetch, mutation };

inline constexpr const char *kUserEntity = "user", *kClientEntity = "client-id", *kIpEntity = "ip";
inline constexpr const char *kProducerByteRate = "producer_byte_rate", *kConsumerByteRate = "consumer_byte_rate",
                            *kRequestPercentage = "request_percentage",
                            *kControllerMutationRate = "controller_mutation_rate",
                            *kConnectionCreationRate = "connection_creation_rate";

/// Whom a quota is for (KIP-546): a name for each type of entity. Without a name, it is the type's default.
using QuotaEntity = std::map<std::string, std::optional<std::string>>;
/// Values by key. No entity is without values.
using QuotaTable = std::map<QuotaEntity, std::map<std::string, double>>;

}  // namespace weir::auth
