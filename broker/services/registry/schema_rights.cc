#include "broker/services/registry/schema_rights.h"

#include "base/service/owner.h"
#include "base/service/registry_form.h"

namespace weir::broker::registry {
namespace {

bool is_shared(const std::string& subject) { return service::topic_of_subject(subject).empty(); }

std::string_view resource_of(const std::string& subject) {
  return is_shared(subject) ? std::string_view(subject) : service::topic_of_subject(subject);
}

}  // namespace

SchemaRights::SchemaRights(const SchemaTable& table, const auth::Rights& rights)
    : table_(table), rights_(rights), user_(service::share_holder(rights)) {
  if (!user_.starts_with("User:")) user_.clear();  // see SchemaRegistry::forward()
}

bool SchemaRights::has_founded(const std::string& subject) const {
  const SchemaTable::Versions& versions = table_.versions_of(subject);
  return is_shared(subject) && !user_.empty() && !versions.empty() && versions.begin()->second.user == user_;
}

std::string_view SchemaRights::titled_topic(const std::string& subject) const {
  const SchemaTable::Versions& versions = table_.versions_of(subject);
  return versions.empty() ? std::string_view() : versions.begin()->second.titled_topic;
}

bool SchemaRights::may(auth::Operation operation, const std::string& subject) const {
  const std::string_view titled = titled_topic(subject);
  return rights_.may(operation, auth::ResourceType::topic, resource_of(subject)) &&
         (titled.empty() || rights_.may(operation, auth::ResourceType::topic, titled));
}

bool SchemaRights::may_use(auth::Operation operation, const std::string& subject) const {
  return may(operation, subject) || (is_shared(subject) && rights_.may_some(operation, auth::ResourceType::topic));
}

bool SchemaRights::lists(const std::string& subject) const {
  return may(auth::Operation::describe, subject) ||
         (has_founded(subject) && may_use(auth::Operation::describe, subject));
}

bool SchemaRights::only_writes(const std::string& subject) const {
  return !subject.empty() && may_use(auth::Operation::write, subject) && !may(auth::Operation::alter_configs, subject);
}

bool SchemaRights::reads_any(const std::set<VersionName>& versions, size_t steps) const {
  std::set<SchemaId> seen;
  for (std::vector open{&versions}; !open.empty();) {
    const std::set<VersionName>& next = *open.back();
    open.pop_back();
    for (const VersionName& name : next) {
      if (steps-- == 0) return false;
      if (may_use(auth::Operation::describe, name.subject)) return true;
      for (const SchemaId id : table_.referrers_of(name))
        if (open.size() < steps && seen.insert(id).second) open.push_back(&table_.find(id)->uses);
    }
  }
  return false;
}

Status SchemaRights::require(auth::Operation operation, const std::string& subject) const {
  if (subject.empty()) return rights_.require(operation, auth::ResourceType::cluster, auth::kCluster);
  TRY(rights_.require(operation, auth::ResourceType::topic, resource_of(subject)));
  const std::string_view titled = titled_topic(subject);
  return titled.empty() ? Status() : rights_.require(operation, auth::ResourceType::topic, titled);
}

Status SchemaRights::require_allowing_shared(auth::Operation operation, const std::string& subject) const {
  return may_use(operation, subject) ? Status() : require(operation, subject);
}

Status SchemaRights::require_new_version(const std::string& subject) const {
  const bool own = table_.versions_of(subject).empty() || has_founded(subject);
  return own ? require_allowing_shared(auth::Operation::write, subject) : require(auth::Operation::write, subject);
}

}  // namespace weir::broker::registry
