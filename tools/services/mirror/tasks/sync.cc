#include "tools/services/mirror/tasks/sync.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/service/registry_form.h"
#include "base/text/json_writer.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/weir_call.h"
#include "tools/admin/client/registry_transport.h"
#include "tools/admin/copy/bulk_requests.h"
#include "tools/admin/copy/copies.h"
#include "tools/admin/copy/copy_order.h"
#include "tools/services/mirror/state/access_notes.h"
#include "tools/services/mirror/state/source_life.h"
#include "tools/services/mirror/tasks/group_sync.h"

namespace weir::mirror {

struct SyncMemory {
  struct Part {
    int64_t due_ms = 0, took_ms = 0;
    copy::Notes notes{};
    int troubled_runs = 0;  // in a row, by something that may pass
  };
  std::array<Part, 4> parts{};
  SyncReport counts{};
  std::map<std::string, int32_t> partitions{};  // Counts the partitions of each copy.
  GroupSync groups{};
  copy::Schemas schemas{};  // as last applied
  copy::Notes schema_notes{};
};

namespace {

using NoteLevel = copy::Note::Level;

constexpr size_t kSkippedMax = 1000;
constexpr int64_t kRestPerWork = 4;

class SyncRound {
 public:
  /// `last`: the topics of the last round.
  SyncRound(Task& task, SyncMemory& memory, Sightings& sightings, const std::set<std::string>* last)
      : task_(task), memory_(memory), sightings_(sightings), last_(last) {}

  Result<SyncReport> run() {
    TRY_ASSIGN(pattern_, copy::TopicPattern::parse(task_.state().definition.topics));
    TRY(look_at_source());
    // Readers of a new copy need its schemas, and must meet its ACLs. So this part never rests.
    memory_.parts[0].due_ms = 0;
    const copy::CopyOrder order{
        .rights = [&] { return run_part(0, "ACLs and quotas", &SyncRound::sync_access); },
        .schemas = [&] { return run_part(1, "schemas", &SyncRound::sync_schemas); },
        .topics = [&] { return run_part(2, "topics", &SyncRound::sync_topics); },
        .groups = [&] { return run_part(3, "groups", &SyncRound::sync_groups); },
    };
    TRY(order.run());
    return report();
  }

 private:
  Status look_at_source() {
    TRY_ASSIGN(const auto metadata, task_.source().metadata(std::vector<std::string>()));
    const Definition& definition = task_.state().definition;
    if (!definition.source_cluster_id.empty() && metadata.cluster_id != definition.source_cluster_id) {
      return Error::complete(
          ErrorCode::inconsistent_cluster_id, "mirror",
          fmt::format("another cluster responds at {}, so nothing is copied from it", definition.from));
    }
    TRY_ASSIGN(source_, copy::list_topics(task_.source()));
    for (const auto& [name, topic] : source_)
      if (!state_of(name) && !pattern_.matches(name)) unasked_.insert(name);
    for (const std::string& name : unasked_) source_.erase(name);
    return check_life();
  }

  /// No removal follows a source that has come back empty. That can happen at any moment, so this is asked again
  /// between reading the source and removing something.
  Status check_life() {
    TRY_ASSIGN(const auto all, task_.source().metadata(std::nullopt));
    const SourceLife life = next_life(task_.state(), all);
    is_lost_ = is_lost_ || !life.lost.empty();
    if (life == stored_life(task_.state())) return {};
    return save({.notes = {{kSourceLifeKey, JsonWriter().value(life).take()}}});
  }

  Status run_part(size_t index, const char* what, Status (SyncRound::*work)(copy::Notes&)) {
    SyncMemory::Part& part = memory_.parts.at(index);
    const int64_t began_ms = mono_clock_ms();
    if (began_ms < part.due_ms) return {};
    part.notes.clear();
    const Status done = (this->*work)(part.notes);
    TRY(saved_);
    if (task_.stopped()) return ErrorCode::cancelled;
    if (!done)
      part.notes.push_back(
          copy::Note{NoteLevel::blocks, "cluster", "", fmt::format("the {} cannot be copied", what)}.because(
              done.error()));
    if (!last_)
      std::erase_if(part.notes,
                    [](const copy::Note& note) { return note.may_pass && note.level == NoteLevel::differs; });
    part.troubled_runs = std::ranges::any_of(part.notes, &copy::Note::may_pass) ? std::min(part.troubled_runs + 1, 2)
                                                                                : 0;
    // The shorter of two runs counts, so that a wait for a failover is not followed by a rest.
    const int64_t took_ms = mono_clock_ms() - began_ms;
    part.due_ms = began_ms + took_ms + kRestPerWork * std::min(took_ms, std::exchange(part.took_ms, took_ms));
    return {};
  }

  Result<SyncReport> report() const {
    SyncReport out = memory_.counts;
    copy::Notes decisive;
    for (const SyncMemory::Part& part : memory_.parts) {
      for (const copy::Note& note : part.notes) {
        const std::string topic(note.kind == "schema"  ? service::topic_of_subject(note.name)
                                : note.kind == "topic" ? std::string_view(note.name)
                                                       : "");
        if (last_ && (topic.empty() || last_->contains(topic))) decisive.push_back(note);
        out.skipped.push_back(
            {note.line(), note.kind == "schema" && topic.empty() ? note.name : topic,
             note.kind == "group" ? note.name : "",
             note.level == NoteLevel::differs || (note.may_pass && !last_ && part.troubled_runs < 2)});
        Skipped& skipped = out.skipped.back();
        skipped.blocks = note.level == NoteLevel::blocks;
        skipped.of_rights = note.kind == "acl" || note.kind == "quota";
        // The source's ACLs may name any of its topics.
        if (note.kind == "acl" && !note.name.empty() && note.level == NoteLevel::differs) skipped.topic = "*";
      }
    }
    TRY(copy::refuse_notes(decisive));
    std::ranges::stable_sort(out.skipped, {}, [](const Skipped& s) { return std::pair(s.harmless, s.of_rights); });
    if (out.skipped.size() > kSkippedMax) {
      out.skipped[kSkippedMax] = {
          .why = fmt::format("{} more notes are left out; `weir mirror check` shows the differences",
                             out.skipped.size() - kSkippedMax),
          .harmless = out.skipped[kSkippedMax].harmless};
      out.skipped.resize(kSkippedMax + 1);
    }
    return out;
  }

  Status save(const Change& change) { return saved_ = task_.save(change); }
  std::string mark() const { return mirror_mark(task_.state().definition.name); }
  const TopicState* state_of(const std::string& topic) const {
    const auto found = task_.state().topics.find(topic);
    return found == task_.state().topics.end() ? nullptr : &found->second;
  }
  bool is_cut(const std::string& topic) const {
    const TopicState* state = state_of(topic);
    return state && state->phase != Phase::copying &&
           !(last_ && last_->contains(topic) && state->phase == Phase::cutting);
  }
  /// Whether the source still has the topic that the mirror took.
  bool follows(const std::string& topic) const {
    const TopicState* state = state_of(topic);
    return state && !is_cut(topic) && source_.contains(topic) && state->is_copy_of(source_.at(topic).id);
  }

  /// A node's list of topics may lag behind, so the controller is asked.
  Status require_absent(const std::string& name) {
    wire::CreateTopicsRequest request;
    request.topics.push_back({name, 1, 1, {}, {}});
    request.validate_only = true;
    TRY_ASSIGN(const auto response,
               (task_.local().call_any<wire::CreateTopicsRequest, wire::CreateTopicsResponse>(request)));
    if (response.topics.size() != 1) return ErrorCode::malformed;
    return client::answered(response.topics[0].error_code, "", response.topics[0].error_message);
  }

  /// The list of topics also lacks those that the mirror's user may no longer describe.
  bool is_deleted_at_source(const std::string& name) {
    const auto metadata = task_.source().metadata(std::vector{name});
    return metadata && metadata->topics.size() == 1 &&
           static_cast<ErrorCode>(metadata->topics[0].error_code) == ErrorCode::unknown_topic_or_partition;
  }

  /// Notes why a copy does not follow its source, unless that is an ordinary deletion. Returns whether it is one.
  bool review_orphan(const std::string& name, copy::Notes& notes) {
    const bool is_replaced = source_.contains(name);
    const bool is_gone = state_of(name)->gone || (!is_replaced && !is_lost_ && is_deleted_at_source(name));
    if (is_gone && !is_replaced) return true;
    notes.push_back({NoteLevel::missing, "topic", name,
                     is_replaced ? "it was deleted and created again at the source; the old copy is kept. Delete it "
                                   "here to copy the new topic"
                                 : "the source has lost it, or it may no longer be described there; the copy is kept "
                                   "until you delete it here"});
    return is_gone;
  }

  /// Gives the copies that follow their source. Forgets those that were deleted here, so that they begin again.
  Result<copy::Topics> review_copies(const copy::Topics& here, copy::Notes& notes) {
    copy::Topics copies;
    Change change;
    for (const auto& [name, state] : task_.state().topics) {
      if (is_cut(name)) continue;
      if (here.contains(name)) {
        copies[name] = here.at(name);
      } else if (last_ && last_->contains(name)) {
        notes.push_back({NoteLevel::blocks, "topic", name, "its copy does not exist yet", true});
      } else if (const Status absent = require_absent(name)) {
        change.topics[name] = std::nullopt;
      } else if (error_is_retriable(absent.code())) {
        return absent.error();
      } else {
        notes.push_back(
            copy::Note{NoteLevel::blocks, "topic", name, "its copy cannot be created"}.because(absent.error()));
        notes.back().may_pass = absent.code() == ErrorCode::topic_already_exists;
      }
    }
    TRY(copy::read_settings(task_.local(), copies, notes));
    std::erase_if(copies, [&](const auto& entry) {
      const auto& [name, topic] = entry;
      if (topic.mark != mark() && !topic.mark.starts_with(kCutMark + task_.state().definition.name + ":")) {
        if (state_of(name)->phase == Phase::copying) change.topics[name] = std::nullopt;
        return true;
      }
      const bool is_gone = !follows(name) && review_orphan(name, notes);
      if (state_of(name)->gone != is_gone) (change.topics[name] = *state_of(name))->gone = is_gone;
      return !follows(name);
    });
    if (!change.topics.empty()) TRY(save(change));
    return copies;
  }

  Status take_topics(const copy::Topics& fresh) {
    manage::Survey::Partitions partitions;
    for (const auto& [name, topic] : fresh)
      for (PartitionId p = 0; p < topic.partitions; ++p) partitions.insert({name, p});
    const manage::Offsets starts = manage::Survey(task_.source()).offsets(partitions, manage::Survey::Position::start);
    Change change;
    for (const auto& [name, topic] : fresh) {
      TopicState state{.source_id = topic.id, .since_ms = wall_clock_ms()};
      for (PartitionId p = 0; starts.contains({name, p}); ++p) state.starts.push_back(starts.at({name, p}));
      change.topics[name] = std::move(state);
    }
    return fresh.empty() ? Status() : save(change);
  }

  Status sync_topics(copy::Notes& notes) {
    TRY_ASSIGN(const copy::Topics here, copy::list_topics(task_.local()));
    TRY_ASSIGN(const copy::Topics copies, review_copies(here, notes));
    copy::Topics fresh = source_;
    std::erase_if(fresh, [&](const auto& entry) { return state_of(entry.first) != nullptr; });
    drop_taken_names(fresh, here, task_.source(), pattern_, notes);
    std::erase_if(fresh, [&](const auto& entry) { return !cleared_.contains(entry.first); });
    while (!fresh.empty() && task_.state().topics.size() + fresh.size() > kMirrorTopicsMax) {
      notes.push_back(
          {NoteLevel::blocks, "topic", fresh.extract(std::prev(fresh.end())).key(),
           fmt::format("it is not copied, because a mirror has at most {} topics; start another", kMirrorTopicsMax)});
    }
    copy::Topics wanted = fresh;
    memory_.partitions.clear();
    for (const auto& [name, topic] : copies) {
      wanted[name] = source_.at(name);
      memory_.partitions[name] = topic.partitions;
    }
    TRY(copy::read_settings(task_.source(), wanted, notes));
    TRY_ASSIGN(const copy::Destination destination, copy::read_destination(task_.local()));
    std::erase_if(fresh, [&](const auto& entry) { return !wanted.contains(entry.first); });
    TRY(take_topics(fresh));

    std::vector<copy::NewCopy> growing;
    for (auto& [name, topic] : wanted) {
      topic = copy::adapt_topic(name, topic, destination, notes);
      if (copies.contains(name) && copies.at(name).partitions >= topic.partitions) continue;
      if (last_)
        notes.push_back({NoteLevel::blocks, "topic", name, "it has new partitions that are not copied yet", true});
      if (state_of(name)->phase == Phase::copying)
        growing.push_back(
            {name, topic.id, topic.partitions, static_cast<int16_t>(topic.replication_factor), topic.settings});
    }
    TRY(copy::apply_settings(task_.local(), copies, wanted, notes));
    if (growing.empty()) return {};
    TRY_ASSIGN(const auto begun, copy::begin_copies(task_.local(), mark(), growing));
    for (size_t i = 0; i < begun.size(); ++i) {
      if (begun[i])
        memory_.partitions[growing[i].name] = growing[i].partitions;
      else
        notes.push_back(
            copy::Note{NoteLevel::blocks, "topic", growing[i].name, "its partitions cannot be created here"}.because(
                begun[i].error()));
    }
    return {};
  }

  /// The source's topics that this round copies, or begins to.
  copy::Topics chosen_topics(const copy::Topics& here) {
    copy::Topics chosen = source_;
    std::erase_if(chosen, [&](const auto& entry) { return is_cut(entry.first) || follows(entry.first); });
    copy::Notes unused;  // sync_topics() has them
    drop_taken_names(chosen, here, task_.source(), pattern_, unused);
    for (const auto& entry : source_)
      if (follows(entry.first)) chosen.insert(entry);
    return chosen;
  }

  Result<copy::AccessPlan> plan_access(const copy::Access& source, copy::AccessRules rules, copy::Notes& notes) {
    copy::Notes found;
    TRY_ASSIGN(copy::AccessPlan plan, copy::plan_access(task_.local(), source, rules, found));
    if (!plan.remove.empty() || !plan.quotas.empty()) TRY(check_life());
    if (!is_lost_) {
      notes.insert(notes.end(), found.begin(), found.end());
      return plan;
    }
    notes.push_back({NoteLevel::missing, "cluster", "",
                     "the source has lost all its topics, or no longer shows them, so ACLs, quotas and schemas are not "
                     "removed here. To take over, cut over with --force; to follow the source again, delete the old "
                     "copies here"});
    rules.removes = false;
    return copy::plan_access(task_.local(), source, rules, notes);
  }

  Status sync_access(copy::Notes& notes) {
    TRY_ASSIGN(const copy::Access source, copy::read_access(task_.source(), notes));
    TRY_ASSIGN(const copy::Topics here, copy::list_topics(task_.local()));
    copy::AccessRules rules = access_rules(pattern_, chosen_topics(here), here);
    for (const auto& [name, state] : task_.state().topics) {
      if (rules.topics.contains(name)) continue;
      rules.former.insert(name);
      if (!is_cut(name)) rules.orphans.insert(name);
    }
    rules.others.insert(rules.former.begin(), rules.former.end());
    rules.ledger = stored_ledger(task_.state());
    TRY_ASSIGN(const copy::AccessPlan plan, plan_access(source, rules, notes));
    if (const Change change = revocations_change(task_.state(), plan, here, wall_clock_ms()); !change.notes.empty())
      TRY(save(change));
    TRY(copy::apply_plan(task_.local(), plan, notes, [&](const copy::AccessLedger& ledger) {
      const Change change = ledger_change(task_.state(), ledger);
      return change.notes.empty() ? Status() : save(change);
    }));
    memory_.counts.acls = plan.equal_acls;
    memory_.counts.quotas = plan.equal_quotas;
    exposure_ = task_.state().definition.allow_public.value_or(false) ? copy::Exposure({}, {}) : plan.exposure;
    return hold_exposed(rules.topics, here, plan.has_authorizer, notes);
  }

  /// With an authorizer, the source's ACLs have come along, so only an administrator here can have opened a copy.
  Status hold_exposed(const std::set<std::string>& topics, const copy::Topics& here, bool has_authorizer,
                      copy::Notes& notes) {
    const bool holds_copies = !has_authorizer && task_.state().definition.allow_public.has_value();
    Change change;
    for (const std::string& topic : topics) {
      const auto cause = exposure_->of(topic);
      const bool is_held = cause && (holds_copies || !here.contains(topic));
      if (!cause)
        cleared_.insert(topic);
      else if (is_held)
        notes.push_back(copy::exposure_note(topic, *cause));
      else if (has_authorizer)
        notes.push_back(
            {NoteLevel::differs, "topic", topic, "it may be more open than at the source, because " + *cause});
      if (const TopicState* state = state_of(topic); state && state->held != is_held)
        (change.topics[topic] = *state)->held = is_held;
    }
    return change.topics.empty() ? Status() : save(change);
  }

  /// A subject follows the ACLs of its topic. That need not exist, and then any topic's records may use the subject.
  bool takes_schemas_of(const std::string& topic, std::map<std::string, std::string>& exposed) const {
    if (const TopicState* state = state_of(topic)) return !is_cut(topic) && !state->held;
    if (source_.contains(topic) || unasked_.contains(topic)) return cleared_.contains(topic);
    if (const auto cause = exposure_->of(topic)) exposed[topic] = *cause;
    return !exposed.contains(topic);
  }

  Status sync_schemas(copy::Notes& notes) {
    // Whoever may describe any topic may read the shared subjects, so those of a protected source wait for one.
    if (!exposure_ || (cleared_.empty() && task_.state().topics.empty() && exposure_->of("*"))) return {};
    schema::Transport from = task_.source_registry();
    TRY(task_.source().any());
    if (!from && !is_weir(task_.source())) return {};
    if (!from) from = client::registry_transport(task_.source().options());
    TRY_ASSIGN(copy::Schemas wanted, copy::read_schemas(schema::RegistryClient(from), notes));
    const auto has_versions = [](const auto& entry) { return !entry.second.versions.empty(); };
    const auto is_in_use = [](const auto& entry) {
      return !std::ranges::all_of(entry.second.versions, [](const auto& version) { return version.second.deleted; });
    };
    // A registry that has nothing at all, not even deleted versions, has lost its data.
    if (std::ranges::none_of(wanted, has_versions) && std::ranges::any_of(memory_.schemas, is_in_use)) {
      notes.push_back({NoteLevel::differs, "cluster", "", "the source's registry is empty; the schemas stay here"});
      return {};
    }
    // What the source has deleted for good is deleted only softly, because the copy's records may need it.
    for (const auto& [name, subject] : memory_.schemas)
      for (const auto& [number, version] : subject.versions)
        if (!version.deleted) wanted[name].versions.try_emplace(number, copy::Subject::Version{version.document, true});
    std::map<std::string, std::string> exposed;
    copy::keep_schemas_of(wanted, [&](const std::string& topic) { return takes_schemas_of(topic, exposed); });
    for (const auto& [topic, cause] : exposed)
      notes.push_back({NoteLevel::missing, "schema", topic + "-*", copy::exposure_note(topic, cause).text});
    if (!memory_.schema_notes.empty() ||
        copy::catalog_json({.schemas = wanted}) != copy::catalog_json({.schemas = memory_.schemas})) {
      TRY(check_life());
      const schema::RegistryClient here(client::registry_transport(task_.local().options()));
      copy::Notes refused;
      TRY(copy::apply_schemas(here, wanted, {.follow = !is_lost_, .leave_room = true}, refused));
      if (!is_lost_) memory_.schemas = std::move(wanted);
      memory_.schema_notes = std::move(refused);
    }
    notes.insert(notes.end(), memory_.schema_notes.begin(), memory_.schema_notes.end());
    memory_.counts.schemas = -std::ranges::count(memory_.schema_notes, NoteLevel::blocks, &copy::Note::level);
    for (const auto& [name, subject] : memory_.schemas) memory_.counts.schemas += std::ssize(subject.versions);
    return {};
  }

  Status sync_groups(copy::Notes& notes) {
    if (!exposure_) return {};  // sync_access() has said why
    GroupSync::Scope scope{memory_.partitions, pattern_.is_all(), last_ != nullptr};
    std::erase_if(scope.partitions, [&](const auto& entry) {
      const std::string& topic = entry.first;
      return !follows(topic) || state_of(topic)->held || (last_ && !last_->contains(topic));
    });
    TRY_ASSIGN(memory_.counts.groups, memory_.groups.follow(task_, scope, sightings_, notes));
    return {};
  }

  Task& task_;
  SyncMemory& memory_;
  Sightings& sightings_;
  const std::set<std::string>* const last_;
  copy::TopicPattern pattern_;
  copy::Topics source_;
  std::set<std::string> unasked_;  // the source's other topics
  // Both are set once the ACLs hold.
  std::optional<copy::Exposure> exposure_;
  std::set<std::string> cleared_;  // the topics that may be created
  bool is_lost_ = false;           // the source has come back empty
  Status saved_;
};

}  // namespace

bool is_weir(client::Client& cluster) {
  const auto node = cluster.any();
  return node && (*node)->has_api(wire::WeirCallRequest::kApiKey);
}

void drop_taken_names(copy::Topics& fresh, const copy::Topics& here, client::Client& source,
                      const copy::TopicPattern& pattern, copy::Notes& notes) {
  const auto folded = [](std::string name) {
    std::ranges::replace(name, '.', '_');
    return name;
  };
  std::set<std::string> taken;
  for (const auto& [name, topic] : here) taken.insert(folded(name));
  std::erase_if(fresh, [&](const auto& entry) {
    const std::string& name = entry.first;
    if (!taken.contains(folded(name))) return false;
    if (name == "metrics" && !pattern.names(name) && is_weir(source)) {
      notes.push_back(
          {NoteLevel::differs, "topic", name, "it is not copied, because this cluster keeps its own metrics there"});
    } else {
      notes.push_back({NoteLevel::blocks, "topic", name,
                       fmt::format("it is not copied, because a topic with this name{} exists here; delete that, or "
                                   "leave it out with --topics '!{}'",
                                   here.contains(name) ? "" : ", but for dots and underscores,", name)});
    }
    return true;
  });
}

Result<copy::Topics> topics_to_mirror(client::Client& source, client::Client& local, const copy::TopicPattern& pattern,
                                      copy::Notes& notes) {
  TRY_ASSIGN(copy::Topics topics, copy::read_topics(source, pattern, notes));
  TRY_ASSIGN(const copy::Topics here, copy::list_topics(local));
  drop_taken_names(topics, here, source, pattern, notes);
  return topics;
}

copy::AccessRules access_rules(const copy::TopicPattern& pattern, const copy::Topics& chosen,
                               const copy::Topics& here) {
  copy::AccessRules rules{.whole = pattern.is_all()};
  for (const auto& [name, topic] : chosen) rules.topics.insert(name);
  for (const auto& [name, topic] : here)
    if (!chosen.contains(name)) rules.others.insert(name);
  return rules;
}

Sync::Sync() : memory_(std::make_unique<SyncMemory>()) {}
Sync::~Sync() = default;

Result<SyncReport> Sync::round(Task& task) { return SyncRound(task, *memory_, sightings_, nullptr).run(); }

Result<SyncReport> Sync::full_round(Task& task) {
  for (SyncMemory::Part& part : memory_->parts) part.due_ms = 0;
  return round(task);
}

Result<SyncReport> Sync::last_round(Task& task, const std::set<std::string>& topics) {
  SyncMemory memory;
  return SyncRound(task, memory, sightings_, &topics).run();
}

}  // namespace weir::mirror
