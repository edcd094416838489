#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/config/dead_letter_keys.h"
#include "base/wire/messages/alter_share_group_offsets.h"
#include "base/wire/messages/describe_share_group_offsets.h"
#include "base/wire/messages/list_config_resources.h"
#include "base/wire/messages/list_groups.h"
#include "base/wire/messages/offset_commit.h"
#include "base/wire/messages/offset_fetch.h"
#include "tools/admin/copy/bulk_requests.h"
#include "tools/admin/copy/copies.h"

namespace weir::copy {
namespace {

using Positions = std::map<TopicPartition, Position>;

bool is_share(const Group& group) { return group.type == "share"; }
Status outcome_of(int16_t code) { return static_cast<ErrorCode>(code); }

Result<Groups> listed_groups(client::Client& client) {
  TRY_ASSIGN(const auto metadata, client.metadata(std::vector<std::string>()));
  Groups out;
  for (const auto& broker : metadata.brokers) {
    TRY_ASSIGN(const auto listed,
               (client.call_node<wire::ListGroupsRequest, wire::ListGroupsResponse>(broker.node_id, {})));
    TRY(client::answered(listed.error_code, "the list of groups"));
    for (const auto& g : listed.groups)
      out[g.group_id] = {g.group_type, !g.group_state.empty() && g.group_state != "Empty" && g.group_state != "Dead"};
  }
  return out;
}

/// No node lists the groups of a partition without a leader. Empty if the topic does not exist or is hidden.
Result<std::map<PartitionId, BrokerId>> coordinators_of(client::Client& client) {
  TRY_ASSIGN(const auto metadata, client.metadata(std::vector<std::string>{kOffsetsTopic}));
  std::map<PartitionId, BrokerId> out;
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.leader_id < 0) return ErrorCode::coordinator_not_available;
      out[partition.partition_index] = partition.leader_id;
    }
  }
  return out;
}

/// `found` is a group's part of a response about commits or start offsets.
Status take_positions(const auto& found, const GroupQuery& query, Positions& into) {
  into.clear();
  if (outcome_of(found.error_code).code() == ErrorCode::group_id_not_found) return {};
  TRY(outcome_of(found.error_code));
  const auto take = [&](const std::string& topic, const auto& partition, const Position& at) -> Status {
    if (query.topics && !query.topics(topic)) return {};
    if (at.offset >= 0) into[{topic, partition.partition_index}] = at;
    return outcome_of(partition.error_code);
  };
  for (const auto& t : found.topics) {
    for (const auto& p : t.partitions) {
      if constexpr (requires { p.start_offset; })
        TRY(take(t.topic_name, p, {p.start_offset}));
      else
        TRY(take(t.name, p, {p.committed_offset, p.metadata.value_or("")}));
    }
  }
  return {};
}

/// With `pending`, a group that waits for a transaction is put there, and is not asked again.
Failures fetch_positions(client::Client& client, Groups& groups, const GroupQuery& query,
                         std::set<std::string>* pending = nullptr) {
  return at_coordinators(
      client, names_in(groups), [&](client::Connection& node, Names names, Failures& failures) -> Status {
        using Fetch = wire::OffsetFetchRequest;
        using Describe = wire::DescribeShareGroupOffsetsRequest;
        const auto take = [&](const std::string& name, const auto& found) {
          if (!groups.contains(name)) return;
          const Status taken = take_positions(found, query, groups[name].offsets);
          if (pending && taken.code() == ErrorCode::unstable_offset_commit)
            pending->insert(name);
          else if (!taken)
            failures.emplace(name, taken.error());
        };
        Fetch commits{.require_stable = query.settled && node.has_api(Fetch::kApiKey, 7)};
        Describe starts;
        for (const std::string& name : names) {
          if (is_share(groups[name]) && !node.has_api(Describe::kApiKey)) {
            failures.emplace(name, ErrorCode::unsupported_version);
          } else if (is_share(groups[name])) {
            starts.groups.push_back({name, std::nullopt});
          } else if (node.has_api(Fetch::kApiKey, 8)) {
            commits.groups.push_back({.group_id = name, .topics = std::nullopt});
          } else {
            TRY_ASSIGN(const auto one,
                       (node.call<Fetch, wire::OffsetFetchResponse>({name, std::nullopt, {}, commits.require_stable})));
            take(name, one);
          }
        }
        if (!commits.groups.empty()) {
          TRY_ASSIGN(const auto response, (node.call<Fetch, wire::OffsetFetchResponse>(commits, 8)));
          for (const auto& found : response.groups) take(found.group_id, found);
        }
        if (!starts.groups.empty()) {
          TRY_ASSIGN(const auto response, (node.call<Describe, wire::DescribeShareGroupOffsetsResponse>(starts)));
          for (const auto& found : response.groups) take(found.group_id, found);
        }
        return {};
      });
}

/// A group can have settings before it exists. Where these cannot be listed, the groups that may use any are asked.
Result<std::vector<std::string>> groups_with_settings(client::Client& client, const Groups& groups) {
  using Request = wire::ListConfigResourcesRequest;
  std::vector<std::string> out;
  TRY_ASSIGN(client::Connection * node, client.any());
  if (node->has_api(Request::kApiKey, 1)) {
    const Request request{{static_cast<int8_t>(manage::Resource::group)}};
    TRY_ASSIGN(const auto listed, (node->call<Request, wire::ListConfigResourcesResponse>(request)));
    for (const auto& resource : listed.config_resources) out.push_back(resource.resource_name);
    if (listed.error_code == 0) return out;
  }
  for (const auto& [name, group] : groups)
    if (!group.type.empty() && group.type != "classic") out.push_back(name);
  return out;
}

Status apply_group_settings(client::Client& client, const Groups& wanted, const Groups& earlier, Commit how,
                            Notes& notes) {
  std::vector<std::string> names;
  for (const auto& [name, group] : wanted)
    if (!group.settings.empty() || (earlier.contains(name) && !earlier.at(name).settings.empty()))
      names.push_back(name);
  std::map<std::string, manage::SettingsEdit> edits;
  const auto compare = [&](const std::string& name, const DescribedSettings& here) {
    const auto settings = adapt_settings(manage::Resource::group, name, wanted.at(name).settings, notes);
    const auto before = earlier.contains(name) ? earlier.at(name).settings : manage::SettingValues();
    for (const auto& [key, value] : settings)
      if (!here.own.contains(key)) edits[name].set[key] = value;
    for (const auto& [key, value] : here.own) {
      const bool copied = before.contains(key) && before.at(key) == value;
      if (!settings.contains(key) && copied) edits[name].unset.push_back(key);
      if (!settings.contains(key) || settings.at(key) == value) continue;
      if (copied || how == Commit::plain || (earlier.contains(name) && !earlier.at(name).offsets.empty()))
        edits[name].set[key] = settings.at(key);
      else
        notes.push_back({Note::Level::differs, "group", name,
                         fmt::format("{} stays {} here; the source has {}", key, value, settings.at(key))});
    }
    // Otherwise a change of the dead letters' settings would give them the rights of this client.
    if (edits.contains(name) && settings.contains(config::kLetterOwnerKey))
      edits[name].set[config::kLetterOwnerKey] = settings.at(config::kLetterOwnerKey);
  };
  TRY_ASSIGN(Failures failures, describe_many(client, manage::Resource::group, names, compare));
  TRY_ASSIGN(Failures refused, alter_many(client, manage::Resource::group, edits));
  failures.merge(refused);
  for (const auto& [name, error] : failures)
    notes.push_back(Note{Note::Level::missing, "group", name, "its settings cannot be copied"}.because(error));
  return {};
}

class OffsetWriter {
 public:
  OffsetWriter(client::Client& client, Commit how, Notes& notes) : client_(client), how_(how), notes_(notes) {}

  Status write(const Groups& wanted, const Groups& earlier, const std::string& mark) {
    const Group none;
    const auto before = [&](const std::string& name) { return earlier.contains(name) ? &earlier.at(name) : &none; };
    Groups here;
    manage::Survey::Partitions partitions;
    for (const auto& [name, group] : wanted) {
      for (const Group* state : {&group, before(name)}) {
        if (!state->offsets.empty()) here[name].type = group.type;
        for (const auto& [tp, at] : state->offsets) partitions.insert(tp);
      }
    }
    if (here.empty()) return {};
    if (how_ == Commit::copied) TRY(look_at_copies(partitions, mark));
    drop(fetch_positions(client_, here, {}), here);
    for (const auto& [name, group] : here) plan(name, wanted.at(name), before(name)->offsets, group.offsets);
    drop(at_coordinators(client_, names_in(changes_), std::bind_front(&OffsetWriter::send, this)), changes_);
    if (how_ == Commit::plain) return {};
    // The coordinator has decided which offsets were a reader's own.
    here = changes_;
    drop(fetch_positions(client_, here, {}), here);
    for (auto& [name, group] : here) {
      for (const auto& [tp, at] : changes_[name].offsets)
        if (at.offset >= 0 && group.offsets[tp].offset != at.offset) readers_.insert(name);
    }
    return {};
  }

  void note_readers() {
    for (const std::string& name : readers_)
      notes_.push_back({Note::Level::differs, "group", name, "it has read the copy, so it keeps its offsets here"});
  }

  Groups written;

 private:
  void drop(const Failures& failures, Groups& from) {
    for (const auto& [name, error] : failures) {
      from.erase(name);
      const bool busy = error.code == ErrorCode::non_empty_group || error.code == ErrorCode::unknown_member_id;
      if (busy && how_ == Commit::copied) {
        readers_.insert(name);
      } else if (busy) {
        notes_.push_back(
            {Note::Level::blocks, "group", name, "its offsets cannot be set while it has members; stop them", true});
      } else if (error.code == ErrorCode::group_id_not_found) {
        notes_.push_back({Note::Level::blocks, "group", name,
                          "the destination has a group of another type with this name; delete that"});
      } else {
        notes_.push_back(Note{Note::Level::blocks, "group", name, "its offsets cannot be set"}.because(error));
      }
    }
  }

  Status look_at_copies(const manage::Survey::Partitions& partitions, const std::string& mark) {
    for (const TopicPartition& tp : partitions) copies_[tp.topic].mark = mark;
    TRY(client_.metadata(names_in(copies_)));
    if (!mark.empty()) {
      ends_ = manage::Survey(client_).offsets(partitions, manage::Survey::Position::end);
      return {};
    }
    TRY_ASSIGN(ends_, client_.list_offsets({partitions.begin(), partitions.end()}, -1));
    return read_settings(client_, copies_, notes_);
  }

  void plan(const std::string& name, const Group& wanted, const Positions& before, const Positions& here) {
    Positions changes;
    bool unknown = false, lowered = false;
    for (const auto& [tp, at] : wanted.offsets) {
      const auto end = how_ == Commit::plain ? at.offset : manage::offset_in(ends_, tp);
      unknown = unknown || !end;
      if (!end) continue;
      lowered = lowered || *end < at.offset;
      const Position next{std::min(at.offset, *end), at.metadata};
      written[name].offsets[tp] = next;
      const auto now = here.find(tp);
      if (now != here.end() && now->second == next) continue;
      // Nothing tells a copied start offset from a share group's own, but only its own can pass the source's.
      if (how_ == Commit::copied && is_share(wanted) && now != here.end() &&
          now->second.offset > std::max(next.offset, before.contains(tp) ? before.at(tp).offset : 0))
        readers_.insert(name);
      else
        changes[tp] = next;
    }
    for (const auto& [tp, at] : before)
      if (how_ == Commit::copied && !is_share(wanted) && !wanted.offsets.contains(tp) && here.contains(tp))
        changes[tp] = {-1};
    if (!changes.empty()) changes_[name] = {.type = wanted.type, .offsets = std::move(changes)};
    if (unknown)
      notes_.push_back({Note::Level::blocks, "group", name,
                        "some of its offsets wait for a partition that has no leader here", true});
    if (lowered)
      notes_.push_back({Note::Level::differs, "group", name,
                        "its offsets beyond the end of the copy are lowered to that end", true});
  }

  Status send(client::Connection& node, Names names, Failures& failures) {
    using Request = wire::WeirCopyOffsetsRequest;
    std::vector<std::pair<std::string, client::Connection::Sent>> pending;
    const auto is_copied = [&](const std::string& name) { return how_ == Commit::copied && !is_share(changes_[name]); };
    for (const std::string& name : names) {
      if (is_copied(name)) continue;
      const Status done = is_share(changes_[name]) ? set_starts(node, name) : commit(node, name);
      if (!done && node.broken()) return done;
      if (!done) failures.emplace(name, done.error());
    }
    for (const std::string& name : names) {
      if (!is_copied(name)) continue;
      std::map<std::string, std::vector<CopiedOffset>> by_mark;
      for (const auto& [tp, at] : changes_[name].offsets)
        by_mark[copies_[tp.topic].mark].push_back({tp.topic, tp.partition, at.offset, at.metadata});
      for (const auto& [mark, offsets] : by_mark) {
        TRY_ASSIGN(const auto sent, node.send(Request{mark, name, offsets}));
        pending.emplace_back(name, sent);
      }
    }
    for (const auto& [name, sent] : pending) {
      TRY_ASSIGN(auto response, node.receive<wire::WeirCopyOffsetsResponse>(sent));
      response.outcomes.insert(response.outcomes.begin(), response.error_code);
      for (const int16_t code : response.outcomes)
        if (code != 0) failures.emplace(name, client::answered(code, "", response.error_message).error());
    }
    return {};
  }

  Status commit(client::Connection& node, const std::string& name) {
    wire::OffsetCommitRequest request{.group_id = name};
    for (const auto& [tp, at] : changes_[name].offsets)
      manage::entry_for(request.topics, tp.topic)
          .partitions.push_back({tp.partition, at.offset, kNoLeaderEpoch, at.metadata});
    TRY_ASSIGN(const auto response, (node.call<wire::OffsetCommitRequest, wire::OffsetCommitResponse>(request, 9)));
    for (const auto& t : response.topics)
      for (const auto& p : t.partitions) TRY(outcome_of(p.error_code));
    return {};
  }

  Status set_starts(client::Connection& node, const std::string& name) {
    using Request = wire::AlterShareGroupOffsetsRequest;
    Request request{name, {}};
    for (const auto& [tp, at] : changes_[name].offsets) {
      if (request.topics.empty() || request.topics.back().topic_name != tp.topic)
        request.topics.push_back({tp.topic, {}});
      request.topics.back().partitions.push_back({tp.partition, at.offset});
    }
    TRY_ASSIGN(const auto response, (node.call<Request, wire::AlterShareGroupOffsetsResponse>(request)));
    TRY(outcome_of(response.error_code));
    for (const auto& t : response.responses)
      for (const auto& p : t.partitions) TRY(outcome_of(p.error_code));
    return {};
  }

  client::Client& client_;
  const Commit how_;
  Notes& notes_;
  Topics copies_;
  manage::Offsets ends_;
  Groups changes_;
  std::set<std::string> readers_;
};

}  // namespace

Result<Groups> read_groups(client::Client& client, const GroupQuery& query, Notes& notes) {
  const auto list = [&]() -> Result<Groups> {
    if (!query.settled) return listed_groups(client);
    TRY_ASSIGN(const auto before, coordinators_of(client));
    Result<Groups> listed = listed_groups(client);
    TRY_ASSIGN(const auto after, coordinators_of(client));
    return before == after ? listed : ErrorCode::not_coordinator;
  };
  TRY_ASSIGN(Groups groups, client.retry(list));
  std::set<std::string> unlisted;
  if (query.known) {
    for (const auto& [name, group] : *query.known)
      if (groups.try_emplace(name, Group{group.type}).second) unlisted.insert(name);
  }
  const Failures failures = fetch_positions(client, groups, query);
  TRY_ASSIGN(const auto names, client.retry([&] { return groups_with_settings(client, groups); }));
  const auto take = [&](const std::string& name, DescribedSettings settings) {
    if (!settings.own.empty()) groups[name].settings = std::move(settings.own);
  };
  TRY_ASSIGN(const Failures unread, describe_many(client, manage::Resource::group, names, take));
  for (const auto& [name, error] : unread)
    notes.push_back(Note{Note::Level::missing, "group", name, "its settings cannot be read"}.because(error));
  for (const auto& [name, error] : failures) {
    groups.erase(name);
    // Rights are how an operator keeps other people's groups out of a move.
    const Note::Level level = unlisted.contains(name) && !error_is_retriable(error.code) ? Note::Level::differs
                              : auth::is_denial(error.code) && query.allow_hidden        ? Note::Level::missing
                                                                                         : Note::Level::blocks;
    notes.push_back(Note{
        level, "group", name,
        auth::is_denial(error.code) ? "its offsets cannot be read; allow Describe on it" : "its offsets cannot be read"}
                        .because(error));
  }
  return groups;
}

Status apply_groups(client::Client& client, const Groups& wanted, Commit how, Notes& notes, const Groups& earlier,
                    const std::string& mark, Groups* written) {
  TRY(apply_group_settings(client, wanted, earlier, how, notes));
  OffsetWriter writer(client, how, notes);
  TRY(writer.write(wanted, earlier, mark));
  // Whoever asks what was written tells by itself which groups have kept their own.
  if (written)
    *written = std::move(writer.written);
  else
    writer.note_readers();
  return {};
}

std::set<std::string> groups_with_pending_offsets(client::Client& client, Groups groups, const NameFilter& topics) {
  std::erase_if(groups, [](const auto& entry) { return is_share(entry.second); });
  std::set<std::string> pending;
  fetch_positions(client, groups, {.topics = topics, .settled = true}, &pending);
  return pending;
}

}  // namespace weir::copy
