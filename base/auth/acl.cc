#include "base/auth/acl.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

namespace weir::auth {
namespace {

template <class Enum, size_t N>
std::string_view enum_name(const std::array<std::string_view, N>& names, Enum value) {
  const auto index = static_cast<uint8_t>(value);
  return names[index < N ? index : 0];
}

/// The addresses that share their first `bits` with `bytes`.
struct AddressRange {
  bool is_v6 = false;
  unsigned bits = 0;
  std::array<uint8_t, 16> bytes{};

  bool contains(const AddressRange& other) const {
    const unsigned whole = bits / 8, rest = bits % 8;
    return is_v6 == other.is_v6 && bits <= other.bits &&
           std::equal(bytes.begin(), bytes.begin() + whole, other.bytes.begin()) &&
           (rest == 0 || (bytes[whole] ^ other.bytes[whole]) >> (8 - rest) == 0);
  }
};

/// ADDRESS or ADDRESS/BITS. IPv4 mapped to IPv6 is refused, because clients never appear with such an address.
std::optional<AddressRange> address_range(const std::string& text) {
  constexpr AddressRange kMapped{true, 96, {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}};
  const size_t slash = text.find('/');
  const bool is_v6 = text.find(':') != std::string::npos;
  const unsigned width = is_v6 ? 128 : 32;
  AddressRange range{is_v6, width};
  if (text.find('\0') != std::string::npos ||
      ::inet_pton(is_v6 ? AF_INET6 : AF_INET, text.substr(0, slash).c_str(), range.bytes.data()) != 1 ||
      kMapped.contains(range))
    return std::nullopt;
  if (slash == std::string::npos) return range;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data() + slash + 1, end, range.bits);
  return parsed.ec == std::errc() && parsed.ptr == end && range.bits <= width ? std::optional(range) : std::nullopt;
}

}  // namespace

std::string_view name_of(ResourceType type) {
  static constexpr std::array<std::string_view, 8> kNames{
      "Unknown", "Any", "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
  return enum_name(kNames, type);
}

std::string_view name_of(Operation operation) {
  static constexpr std::array<std::string_view, 16> kNames{"Unknown",
                                                           "Any",
                                                           "All",
                                                           "Read",
                                                           "Write",
                                                           "Create",
                                                           "Delete",
                                                           "Alter",
                                                           "Describe",
                                                           "ClusterAction",
                                                           "DescribeConfigs",
                                                           "AlterConfigs",
                                                           "IdempotentWrite",
                                                           "CreateTokens",
                                                           "DescribeTokens",
                                                           "TwoPhaseCommit"};
  return enum_name(kNames, operation);
}

bool Acl::covers(std::string_view resource) const {
  return pattern == Pattern::prefixed ? resource.starts_with(name) : name == resource || name == "*";
}

bool Acl::covers_host(const std::string& other) const {
  if (host == "*" || host == other) return true;
  if (host.find_first_of(":/") == std::string::npos) return false;  // an IPv4 address has only one spelling
  const auto outer = address_range(host), inner = address_range(other);
  return outer && inner && outer->contains(*inner);
}

bool Acl::has_valid_host() const { return !has_range() || address_range(host); }

std::string Acl::text() const {
  return fmt::format("{} {} {} on {} {}{}{}", effect == Effect::allow ? "allow" : "deny", principal, name_of(operation),
                     name_of(type), name, pattern == Pattern::prefixed ? "*" : "", host == "*" ? "" : " from " + host);
}

bool AclFilter::matches(const Acl& acl) const {
  const bool by_name = !name || (pattern == Pattern::match ? acl.covers(*name) : acl.name == *name);
  return by_name && (type == ResourceType::any || type == acl.type) &&
         (pattern == Pattern::any || pattern == Pattern::match || pattern == acl.pattern) &&
         (!principal || *principal == acl.principal) && (!host || *host == acl.host) &&
         (operation == Operation::any || operation == acl.operation) && (effect == Effect::any || effect == acl.effect);
}

}  // namespace weir::auth
