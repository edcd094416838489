#include "tools/services/mirror/tasks/check.h"

#include <array>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/copy_mark.h"
#include "base/config/config.h"
#include "base/service/registry_form.h"
#include "base/util/flatten.h"
#include "base/wire/messages/describe_log_dirs.h"
#include "base/wire/messages/describe_producers.h"
#include "base/wire/messages/fetch.h"
#include "tools/admin/client/registry_transport.h"
#include "tools/admin/copy/bulk_requests.h"
#include "tools/admin/manage/quantities.h"
#include "tools/admin/manage/transactions.h"
#include "tools/admin/manage/users.h"
#include "tools/services/mirror/tasks/sync.h"

namespace weir::mirror {
namespace {

struct DiskUse {
  std::map<TopicPartition, int64_t> bytes;  // The largest replica counts.
  std::optional<int64_t> free_bytes;
};

Result<DiskUse> disk_use_of(client::Client& cluster) {
  manage::Survey survey(cluster);
  TRY_ASSIGN(const auto nodes, survey.nodes());
  DiskUse out;
  for (const BrokerId node : nodes) {
    TRY_ASSIGN(const auto response,
               (survey.ask<wire::DescribeLogDirsRequest, wire::DescribeLogDirsResponse>(node, {std::nullopt})));
    TRY(client::answered(response.error_code, "sizes"));
    if (response.results.empty()) return ErrorCode::cluster_authorization_failed;  // old versions have no code for it
    for (const auto& dir : response.results) {
      if (dir.usable_bytes >= 0) out.free_bytes = out.free_bytes.value_or(0) + dir.usable_bytes;
      for (const auto& topic : dir.topics) {
        for (const auto& p : topic.partitions) {
          int64_t& bytes = out.bytes[{topic.name, p.partition_index}];
          bytes = std::max(bytes, p.partition_size);
        }
      }
    }
  }
  return out;
}

class MoveCheck {
 public:
  MoveCheck(client::Client& source, client::Client* local, const copy::TopicPattern& pattern,
            const schema::Transport& registry, bool allow_public)
      : source_(source), local_(local), pattern_(pattern), registry_(registry), allow_public_(allow_public) {}

  Result<CheckReport> run(const std::function<void(const std::string&)>& progress) {
    TRY(check_clusters());
    struct Step {
      const char* what;
      Status (MoveCheck::*check)();
      copy::Note::Level failure;
    };
    for (const Step& step : std::initializer_list<Step>{{"topics", &MoveCheck::check_topics, blocks},
                                                        {"records", &MoveCheck::check_records, blocks},
                                                        {"sizes", &MoveCheck::check_sizes, missing},
                                                        {"groups", &MoveCheck::check_groups, blocks},
                                                        {"open transactions", &MoveCheck::check_transactions, missing},
                                                        {"ACLs and quotas", &MoveCheck::check_access, missing},
                                                        {"SCRAM users", &MoveCheck::check_users, missing},
                                                        {"brokers' settings", &MoveCheck::check_nodes, missing},
                                                        {"schemas", &MoveCheck::check_schemas, blocks}}) {
      progress(step.what);
      if (const Status done = (this->*step.check)(); !done)
        out_.notes.push_back(
            copy::Note{step.failure, "cluster", "", fmt::format("the {} cannot be checked", step.what)}.because(
                done.error()));
    }
    const std::set distinct(out_.notes.begin(), out_.notes.end());
    out_.notes.assign(distinct.begin(), distinct.end());
    std::ranges::stable_sort(out_.notes, std::greater(), &copy::Note::level);
    return std::move(out_);
  }

 private:
  using enum copy::Note::Level;

  void note(copy::Note::Level level, const char* kind, const std::string& name, std::string text) {
    out_.notes.push_back({level, kind, name, std::move(text)});
  }

  Status check_clusters() {
    // Only a user who may describe every topic learns that this one does not exist.
    TRY_ASSIGN(const auto there, source_.metadata(std::vector<std::string>{"weir-mirror-check"}));
    out_.source_cluster_id = there.cluster_id.value_or("");
    if (!there.topics.empty() && auth::is_denial(static_cast<ErrorCode>(there.topics[0].error_code)))
      note(missing, "topic", "", "this user may not describe every topic; the others are neither listed nor copied");
    if (!local_) return {};
    TRY_ASSIGN(const auto here, local_->metadata(std::vector<std::string>()));
    out_.compared = here.cluster_id != there.cluster_id && is_weir(*local_);
    if (!out_.compared) {
      local_ = nullptr;
      return {};
    }
    return {};
  }

  Status check_topics() {
    TRY_ASSIGN(const copy::Topics all, copy::list_topics(source_));
    const std::vector<std::string> names = copy::names_in(all);
    for (const std::string& part : pattern_.unmatched({names.begin(), names.end()}))
      note(missing, "topic", "", fmt::format("`{}` matches no topic of the source", part));
    for (const std::string& name : names)
      if (!pattern_.matches(name)) unasked_.insert(name);
    if (all.contains("_schemas") && !registry_)
      note(missing, "schema", "",
           "the source has the topic of a schema registry; --registry URL copies the schemas into Weir's own");
    TRY_ASSIGN(topics_, copy::read_topics(source_, pattern_, out_.notes));
    copy::Destination destination = copy::destination_with({});
    bool has_store = false;
    if (local_) {
      TRY_ASSIGN(destination, copy::read_destination(*local_));
      TRY(check_names());
      const auto settings = copy::read_node_settings(*local_);
      has_store = settings && settings->contains("weir.remote.storage") && !settings->at("weir.remote.storage").empty();
    }
    if (topics_.size() > kMirrorTopicsMax)
      note(blocks, "topic", "",
           fmt::format("a mirror has at most {} topics; divide them with --topics", kMirrorTopicsMax));
    for (auto& [name, topic] : topics_) {
      copy::Topic adapted = copy::adapt_topic(name, topic, destination, out_.notes);
      out_.topics.push_back({name, topic.partitions, adapted.replication_factor});
      const bool is_tiered = adapted.settings["remote.storage.enable"] == "true";
      if (is_tiered && has_store) tiered_here_.insert(name);
      if (is_tiered)
        note(differs, "topic", name,
             has_store ? "it is tiered here, too; the sizes leave out its records in the source's tiered storage"
                       : "without weir.remote.storage here, its records in tiered storage are copied to the disks; the "
                         "sizes leave them out");
      if (name == "metrics")
        note(differs, "topic", name,
             "Weir reads this topic as metrics, and can store none in it before the cutover; weir.series.topics names "
             "another");
    }
    return {};
  }

  Status check_names() {
    TRY_ASSIGN(copy::Topics here, copy::list_topics(*local_));
    copy::Topics same = here;
    std::erase_if(same, [&](const auto& entry) {
      return !topics_.contains(entry.first) || topics_[entry.first].id != entry.second.id;
    });
    TRY(copy::read_settings(*local_, same, out_.notes));
    for (const auto& [name, topic] : same) {
      if (!topic.mark.starts_with(kMirrorMark)) continue;
      note(differs, "topic", name, "it is being copied already, by " + topic.mark);
      here.erase(name);
    }
    drop_taken_names(topics_, here, source_, pattern_, out_.notes);
    return {};
  }

  Status check_records() {
    using Survey = manage::Survey;
    Survey survey(source_);
    Survey::Partitions partitions;
    for (const auto& [name, topic] : topics_)
      for (PartitionId p = 0; p < topic.partitions; ++p) partitions.insert({name, p});
    const manage::Offsets starts = survey.offsets(partitions, Survey::Position::start);
    const manage::Offsets ends = survey.offsets(partitions, Survey::Position::end);
    std::map<BrokerId, manage::Offsets> by_leader;
    for (CheckedTopic& topic : out_.topics) {
      for (TopicPartition tp{topic.name, 0}; tp.partition < topic.partitions; ++tp.partition) {
        if (const auto leader = source_.leader(tp); leader && starts.contains(tp) && ends.contains(tp)) {
          topic.offsets += ends.at(tp) - starts.at(tp);
          by_leader[*leader][tp] = starts.at(tp);
        } else {
          note(missing, "topic", topic.name, "a partition has no leader that responds; its copy would wait for one");
        }
      }
    }
    for (auto& [leader, open] : by_leader)
      while (!open.empty()) TRY(read_oldest(leader, open));
    return {};
  }

  /// Takes at least one partition out of `open`. Only the first of a request is sure to get a batch of any size.
  Status read_oldest(BrokerId leader, manage::Offsets& open) {
    constexpr size_t kPartitionsMax = 100, kMagicAt = 16;
    wire::FetchRequest request;
    size_t count = 0;
    for (auto at = open.begin(); at != open.end() && count++ < kPartitionsMax; ++at) {
      if (request.topics.empty() || request.topics.back().topic != at->first.topic)
        request.topics.push_back({.topic = at->first.topic});
      request.topics.back().partitions.push_back(
          {.partition = at->first.partition, .fetch_offset = at->second, .partition_max_bytes = 32 << 10});
    }
    TRY_ASSIGN(const auto response, (source_.call_node<wire::FetchRequest, wire::FetchResponse>(leader, request, 12)));
    TRY(client::answered(response.error_code, "records"));
    const TopicPartition first = open.begin()->first;
    for (const auto& topic : response.responses) {
      for (const auto& p : topic.partitions) {
        const auto asked = open.find({topic.topic, p.partition_index});
        if (asked == open.end()) continue;
        const Buffer bytes = p.records ? flatten(*p.records) : Buffer();
        if (auth::is_denial(static_cast<ErrorCode>(p.error_code))) {
          note(blocks, "topic", topic.topic, "its records cannot be read; allow Read on it");
        } else if (bytes.size() > kMagicAt && bytes.bytes()[kMagicAt] < 2) {
          note(blocks, "topic", topic.topic,
               "its oldest records have a message format from before Kafka 0.11; let them expire, or copy it with "
               "MirrorMaker");
        } else if (bytes.size() <= kMagicAt && (p.error_code != 0 || p.high_watermark > asked->second)) {
          if (asked->first != first) continue;
          note(missing, "topic", topic.topic, "its oldest records were not available, so their format is unknown");
        }
        open.erase(asked);
      }
    }
    open.erase(first);
    return {};
  }

  Status check_sizes() {
    TRY_ASSIGN(DiskUse there, disk_use_of(source_));
    out_.disk_bytes = 0;
    for (CheckedTopic& topic : out_.topics) {
      for (PartitionId p = 0; p < topic.partitions; ++p)
        topic.bytes = topic.bytes.value_or(0) + there.bytes[{topic.name, p}];
      *out_.disk_bytes += *topic.bytes * topic.replication_factor;
    }
    if (!local_) return {};
    TRY_ASSIGN(DiskUse here, disk_use_of(*local_));
    out_.free_bytes = here.free_bytes;
    int64_t needed = 0;
    for (const CheckedTopic& topic : out_.topics) {
      if (tiered_here_.contains(topic.name)) continue;  // a disk that is nearly full gives its records to the store
      for (PartitionId p = 0; p < topic.partitions; ++p)
        needed += (there.bytes[{topic.name, p}] - here.bytes[{topic.name, p}]) * topic.replication_factor;
    }
    if (here.free_bytes && needed > *here.free_bytes) {
      note(blocks, "cluster", "",
           fmt::format("the copy needs {}, but the nodes here have {} free; add disks, or choose fewer topics",
                       manage::size_text(needed), manage::size_text(*here.free_bytes)));
    }
    return {};
  }

  Status check_groups() {
    const auto chosen = [&](const std::string& topic) { return topics_.contains(topic); };
    TRY_ASSIGN(const copy::Groups groups,
               copy::read_groups(source_, {.topics = chosen, .allow_hidden = !pattern_.is_all()}, out_.notes));
    copy::Notes unread;
    TRY_ASSIGN(const copy::Groups here, local_ ? copy::read_groups(*local_, {chosen}, unread) : copy::Groups());
    for (const auto& [name, group] : groups) {
      if (group.offsets.empty() && (group.settings.empty() || !pattern_.is_all())) continue;
      out_.groups.push_back(name);
      copy::adapt_settings(manage::Resource::group, name, group.settings, out_.notes);
      if (group.type == "share")
        note(differs, "group", name,
             "a share group keeps only its start offsets, so later records are delivered again even if they were "
             "acknowledged");
      if (group.type == "streams")
        note(differs, "group", name,
             "a streams group keeps its offsets; its members send the topology again, and get no warm-up tasks");
      const auto other = here.find(name);
      if (other == here.end() || other->second.type.empty() || group.offsets.empty()) continue;
      if ((other->second.type == "share") != (group.type == "share"))
        note(blocks, "group", name, "this cluster has a group of another type with this name; delete that");
      else if (other->second.active)
        note(differs, "group", name, "it has members here, too, and keeps the offsets that they commit");
    }
    return {};
  }

  Status check_transactions() {
    TRY_ASSIGN(const client::Connection* node, source_.any());
    if (!node->has_api(wire::DescribeProducersRequest::kApiKey)) return ErrorCode::unsupported_version;
    manage::Survey survey(source_);
    TRY_ASSIGN(const auto open, manage::list_transactions(survey));
    for (const std::string& gap : survey.gaps()) note(missing, "cluster", "", gap);
    for (const manage::Transaction& transaction : open) {
      for (const auto& part : transaction.partitions) {
        if (!topics_.contains(part.tp.topic)) continue;
        note(differs, "topic", part.tp.topic,
             transaction.title() + " is open; the cutover settles what is still open then");
      }
    }
    return {};
  }

  Status check_access() {
    TRY_ASSIGN(const copy::Access access, copy::read_access(source_, out_.notes));
    if (access.acls_hidden)
      note(missing, "group", "", "only the groups that this user may describe are listed and copied");
    TRY_ASSIGN(const copy::Topics here, local_ ? copy::list_topics(*local_) : copy::Topics());
    const copy::AccessRules rules = access_rules(pattern_, topics_, here);
    const copy::Access closed{std::set<auth::Acl>(), auth::QuotaTable(), false};
    const copy::AccessPlan plan = copy::plan_access(access, closed, rules, out_.notes);
    out_.acls = plan.equal_acls;
    out_.quotas = plan.equal_quotas;
    for (const auth::Acl& acl : plan.add) {
      if (!acl.principal.starts_with("User:"))
        note(differs, "acl", acl.text(), "it has no effect, because Weir's principals are all of the type User");
      else if (acl.type >= auth::ResourceType::delegation_token)
        note(differs, "acl", acl.text(), "it has no effect, because Weir has no delegation tokens");
      else if (acl.type == auth::ResourceType::cluster && acl.name == auth::kCluster &&
               acl.effect == auth::Effect::allow &&
               (acl.operation == auth::Operation::all || acl.operation == auth::Operation::cluster_action))
        note(differs, "acl", acl.text(), "in Weir, ClusterAction lets a principal act as any user");
    }
    if (!local_) return {};
    TRY_ASSIGN(const copy::AccessPlan actual, copy::plan_access(*local_, access, rules, out_.notes));
    for (const std::string& topic : rules.topics)
      if (const auto cause = actual.exposure.of(topic); cause && !allow_public_)
        out_.notes.push_back(copy::exposure_note(topic, *cause));
    if (actual.has_authorizer && !access.acls && !access.acls_hidden)
      note(differs, "acl", "",
           "the source has no authorizer, but this cluster has; give the applications their rights with `weir acl "
           "allow`");
    return {};
  }

  Status check_users() {
    TRY_ASSIGN(const auto users, manage::list_users(source_));
    const auto here = local_ ? manage::list_users(*local_) : std::vector<manage::User>();
    for (const manage::User& user : users) {
      if (!here || !std::ranges::binary_search(*here, user.name, {}, &manage::User::name))
        note(missing, "user", user.name, "SCRAM passwords cannot be read; add the user here with `weir user add NAME`");
    }
    return {};
  }

  Status check_nodes() {
    TRY_ASSIGN(const auto there, copy::read_node_settings(source_));
    TRY_ASSIGN(const auto here, local_ ? copy::read_node_settings(*local_) : manage::SettingValues());
    std::ranges::move(compare_node_settings(there, here), std::back_inserter(out_.notes));
    return {};
  }

  Status check_schemas() {
    const schema::RegistryClient registry(registry_ ? registry_ : client::registry_transport(source_.options()));
    TRY_ASSIGN(copy::Schemas wanted, copy::read_schemas(registry, out_.notes));
    copy::keep_schemas_of(wanted, [&](const std::string& topic) { return !unasked_.contains(topic); });
    copy::Schemas here;
    copy::Notes unread, unfit;
    if (local_ && wanted.size() > 1) {
      TRY_ASSIGN(here,
                 copy::read_schemas(schema::RegistryClient(client::registry_transport(local_->options())), unread));
    }
    copy::drop_unfit_schemas(wanted, here, unfit);
    for (const copy::Note& found : unfit) {
      const std::string topic(service::topic_of_subject(found.name));
      note(topic.empty() || pattern_.matches(topic) ? blocks : missing, "schema", found.name, found.text);
    }
    for (const auto& [name, subject] : wanted) out_.schemas += std::ssize(subject.versions);
    return {};
  }

  client::Client& source_;
  client::Client* local_;
  const copy::TopicPattern& pattern_;
  const schema::Transport& registry_;
  const bool allow_public_;
  std::set<std::string> unasked_;  // the source's other topics
  copy::Topics topics_;
  std::set<std::string> tiered_here_;
  CheckReport out_;
};

}  // namespace

copy::Notes compare_node_settings(const manage::SettingValues& source, const manage::SettingValues& local) {
  // Applications notice these, and no topic carries them along.
  constexpr std::array kNoticed{"auto.create.",
                                "connections.max.",
                                "default.replication.",
                                "delete.topic.",
                                "group.",
                                "max.connection",
                                "num.partitions",
                                "offset.metadata.",
                                "offsets.retention.minutes",
                                "producer.id.expiration.ms",
                                "sasl.enabled.",
                                "socket.request.",
                                "ssl.client.auth",
                                "ssl.principal.",
                                "transaction.max.",
                                "transactional.id."};
  copy::Notes notes;
  const auto note = [&](std::string text) {
    notes.push_back({copy::Note::Level::differs, "cluster", "", std::move(text)});
  };
  const auto has = [](const std::string& text, const char* part) { return text.find(part) != std::string::npos; };
  std::vector<std::string> ignored;
  bool sasl = false, mechanisms = false, kerberos = false;
  for (const auto& [key, value] : source) {
    sasl = sasl || (key == "listeners" && has(value, "SASL_"));
    mechanisms = mechanisms || key.ends_with("sasl.enabled.mechanisms");
    kerberos = kerberos || (key.ends_with("sasl.enabled.mechanisms") && has(value, "GSSAPI")) ||
               key == "sasl.kerberos.service.name";
    if (key == "authorizer.class.name" && !value.empty())  // Kafka does not show their values
      note("super.users and allow.everyone.if.no.acl.found are not copied; set them here as at the source");
    if (key == "delegation.token.secret.key" || key == "delegation.token.master.key") {
      note("the source offers delegation tokens, which Weir lacks; their users need another login");
    } else if ((key.ends_with(".class") || key.ends_with(".class.name")) && !value.empty() &&
               !value.starts_with("org.apache.kafka.") && !value.starts_with("kafka.")) {
      note(fmt::format("the source has {}={:.200}, but Weir loads no Java classes", key, value));
    } else if (!key.starts_with("listener.name.") && (config::is_accepted_key(key) || !config::find_broker_key(key))) {
      ignored.push_back(key);
    }
  }
  for (const config::KeyInfo& key : config::broker_keys()) {
    if (std::ranges::none_of(kNoticed, [&](const char* prefix) { return key.name.starts_with(prefix); })) continue;
    const auto value_in = [&](const manage::SettingValues& values) {
      return values.contains(key.name) ? values.at(key.name) : key.default_text;
    };
    if (value_in(source) == value_in(local)) continue;
    note(fmt::format("the brokers' {} is not copied: it is `{:.200}` at the source, and `{:.200}` here", key.name,
                     value_in(source), value_in(local)));
  }
  if (kerberos || (sasl && !mechanisms))
    note(
        "the source offers Kerberos (GSSAPI), which Weir lacks; its users need SCRAM, PLAIN, OAUTHBEARER or a "
        "certificate");
  if (!ignored.empty())
    note(fmt::format("these settings of the source's brokers have no meaning in Weir: {}", fmt::join(ignored, ", ")));
  return notes;
}

Result<CheckReport> check_move(client::Client& source, client::Client* local, const copy::TopicPattern& pattern,
                               const schema::Transport& registry, bool allow_public,
                               const std::function<void(const std::string&)>& progress) {
  return MoveCheck(source, local, pattern, registry, allow_public).run(progress);
}

}  // namespace weir::mirror
