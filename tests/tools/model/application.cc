#include "tests/tools/model/application.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/own_topics.h"
#include "base/text/json_writer.h"
#include "processor/host/routes/job_messages.h"
#include "tools/admin/client/registry_transport.h"
#include "tools/admin/client/route_call.h"
#include "tools/admin/manage/acls.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/topics.h"
#include "tools/admin/manage/truncation.h"

namespace weir::model {
namespace {

using Values = std::vector<std::string>;

Values values_of(const std::vector<StoredRecord>& records) {
  Values values;
  values.reserve(records.size());
  for (const StoredRecord& record : records) values.push_back(record.value.value_or(""));
  return values;
}

Status expect_values(const std::string& what, const Values& found, std::span<const std::string> wanted) {
  if (std::ranges::equal(found, wanted)) return {};
  return manage::failed(fmt::format("{} [{}] instead of [{}]", what, fmt::join(found, " "), fmt::join(wanted, " ")));
}

schema::RegistryClient registry_of(const Site& site) {
  return schema::RegistryClient(client::registry_transport(site.client_options()));
}

Status send(Site& site, const TopicPartition& tp, const std::vector<client::OutRecord>& records) {
  TRY(client::Producer(site.client(), {.delivery_timeout_ms = 30'000}).send(tp, records));
  return {};
}

}  // namespace

Application::Application(std::string name, Site& home, Random& random, std::set<int64_t>& schema_ids)
    : name_(std::move(name)),
      home_(&home),
      reads_at_(&home),
      random_(&random),
      schema_ids_(&schema_ids),
      has_table_(random.chance(1, 3)),
      short_retention_(random.chance(1, 3)),
      auditor_reads_(random.chance(1, 2)) {}

std::vector<std::string> Application::topics() const {
  std::vector<std::string> all{events()};
  if (has_table_) all.push_back(table());
  if (has_job()) all.push_back(output());
  return all;
}

std::vector<std::string> Application::values() const {
  Values all;
  for (const Partition& partition : partitions_)
    all.insert(all.end(), partition.values.begin() + static_cast<ptrdiff_t>(partition.trimmed), partition.values.end());
  return all;
}

Status Application::install() {
  reads_at_ = home_;
  partitions_.assign(1 + random_->below(2), {});
  table_.clear();
  TRY(grant_rights(*home_));
  manage::NewTopic topic{events(), static_cast<int32_t>(partitions_.size())};
  if (short_retention_) topic.settings["retention.ms"] = std::to_string(kShortRetentionMs);
  TRY(create_topic(home_->client(), topic));
  if (random_->chance(1, 2)) TRY(register_schema());
  TRY(produce());
  if (!has_table_) return {};
  TRY(create_topic(home_->client(), {.name = table(),
                                     .partitions = 1,
                                     .settings = {{"cleanup.policy", "compact"},
                                                  {"segment.ms", "300"},
                                                  {"min.cleanable.dirty.ratio", "0.001"},
                                                  {"delete.retention.ms", std::to_string(kTombstoneMs)},
                                                  {"message.timestamp.after.max.ms", std::to_string(INT64_MAX)}}}));
  // Some producers send microseconds.
  const WallMillis time = wall_clock_ms() * (random_->chance(1, 2) ? 1000 : 1);
  for (const char* key : {"a", "b", "c"}) TRY(send(*home_, {table(), 0}, {{key, table_[key] = "first", time}}));
  return {};
}

std::vector<client::OutRecord> Application::new_records() {
  std::vector<client::OutRecord> records(2 + random_->below(3));
  for (client::OutRecord& record : records) {
    record.value = fmt::format(R"({{"id":{}}})", random_->below(1'000'000'000));
    record.timestamp = wall_clock_ms();
  }
  return records;
}

void Application::acknowledge(size_t partition, const std::vector<client::OutRecord>& records) {
  for (const client::OutRecord& record : records) {
    partitions_[partition].values.push_back(*record.value);
    if (job_rows_) job_rows_->push_back(*record.value);
  }
}

Status Application::work() {
  TRY(recover());
  if (has_table_) TRY(update_table(random_->chance(1, 4)));
  if (!reads_elsewhere() && random_->chance(1, 2)) return transact(random_->chance(1, 5));
  TRY(produce());
  return consume(random_->below(6));
}

Status Application::produce() {
  TRY(recover());
  for (size_t partition = 0; partition < partitions_.size(); ++partition) {
    const auto records = new_records();
    TRY(send(*home_, events(partition), records));
    acknowledge(partition, records);
  }
  return {};
}

Status Application::consume(size_t count) {
  TRY_ASSIGN(const auto records, poll(0, count));
  if (records.empty()) return {};
  TRY(commit_offset(reads_at_->client(), name_, events(0), records.back().offset + 1));
  partitions_[0].processed += records.size();
  return {};
}

Status Application::crash() {
  TRY(recover());
  return reads_elsewhere() ? Status() : transact(true);
}

Status Application::transact(bool crashes) {
  const size_t from = random_->below(partitions_.size()), to = random_->below(partitions_.size());
  TRY_ASSIGN(const auto read, poll(from, 1 + random_->below(4)));
  TRY_ASSIGN(Transaction transaction, Transaction::begin(home_->client(), name_));
  const bool filters_all = !read.empty() && random_->chance(1, 3);
  const auto written = filters_all ? std::vector<client::OutRecord>() : new_records();
  if (!written.empty()) TRY(transaction.write(events(to), written));
  if (!read.empty()) TRY(transaction.commit_offset(name_, events(from), read.back().offset + 1));
  crashed_ = crashes;
  if (crashed_) return {};
  const bool commits = random_->chance(3, 4);
  TRY(transaction.end(commits));
  if (!commits) return {};
  acknowledge(to, written);
  partitions_[from].processed += read.size();
  return {};
}

Status Application::recover() {
  if (std::exchange(crashed_, false)) TRY(Transaction::begin(home_->client(), name_));
  return {};
}

Status Application::update_table(bool deletes) {
  if (!has_table_) return {};
  if (deletes && !table_.empty()) {
    const auto deleted = table_.extract(table_.begin());
    return send(*home_, {table(), 0}, {{deleted.key(), std::nullopt, wall_clock_ms()}});
  }
  const std::string key = fmt::format("k{}", random_->below(4));
  table_[key] = std::to_string(random_->below(1'000'000));
  return send(*home_, {table(), 0}, {{key, table_[key], wall_clock_ms()}});
}

Status Application::add_partition() {
  partitions_.emplace_back();
  TRY(manage::add_partitions(home_->client(), {{events(), static_cast<int32_t>(partitions_.size())}}));
  // Another node than the one that has confirmed it may not know the partition yet.
  client::Patience patience(10'000);
  do {
    home_->client().forget_leaders();
  } while (!home_->client().leader(events(partitions_.size() - 1)) && patience.pause());
  return produce();
}

Status Application::trim() {
  TRY(recover());
  TRY(check_job());
  TRY_ASSIGN(const Offset committed, committed_offset(reads_at_->client(), name_, events(0)));
  if (committed <= 0) return {};
  partitions_[0].trimmed = partitions_[0].processed;
  return home_->client().retry([&] { return manage::truncate(home_->client(), {events(), {{0, 0, committed}}}); });
}

Status Application::start_job() {
  job_rows_.emplace();
  for (size_t partition = 0; partition < partitions_.size(); ++partition) {
    TRY_ASSIGN(const auto records, read_partition(home_->client(), events(partition)));
    for (const StoredRecord& record : records) job_rows_->push_back(*record.value);
  }
  TRY(create_topic(home_->client(), {output(), 1}));
  const std::string sql = fmt::format(
      "CREATE TABLE i (id BIGINT) WITH ('connector' = 'kafka', 'topic' = '{}', 'format' = 'json',"
      " 'scan.startup.mode' = 'earliest-offset');"
      "CREATE TABLE o (id BIGINT) WITH ('connector' = 'kafka', 'topic' = '{}', 'format' = 'json',"
      " 'sink.delivery-guarantee' = 'exactly-once');"
      "SET 'execution.checkpointing.interval' = '1 s'; INSERT INTO o SELECT id FROM i;",
      events(), output());
  const std::string body = JsonWriter().value(processor::host::NewJob{.sql = sql, .name = name_}).take();
  TRY(client::call_route(home_->client(), kJobsTopic, {"POST", "/v1/jobs", "", body}));
  return {};
}

std::set<auth::Acl> Application::acls(bool with_denial) const {
  const auto on_own_topics = [&](const std::string& user, auth::Operation operation, auth::Effect effect) {
    return auth::Acl{auth::ResourceType::topic, auth::Pattern::prefixed, name_ + ".", user, "*", operation, effect};
  };
  std::set<auth::Acl> all{on_own_topics("User:" + name_, auth::Operation::write, auth::Effect::allow)};
  if (with_denial) all.insert(on_own_topics(kAuditor, auth::Operation::read, auth::Effect::deny));
  return all;
}

Status Application::grant_rights(Site& site) const {
  std::set<auth::Acl> wanted = acls(!auditor_reads_), unwanted = acls(true);
  std::erase_if(unwanted, [&](const auth::Acl& acl) { return wanted.contains(acl); });
  wanted.insert({auth::ResourceType::topic, auth::Pattern::literal, "*", kAuditor, "*", auth::Operation::read,
                 auth::Effect::allow});
  if (!unwanted.empty()) TRY(manage::delete_acls(site.client(), unwanted));
  return manage::create_acls(site.client(), wanted);
}

Status Application::remove_rights(Site& site) const { return manage::delete_acls(site.client(), acls(true)); }

Status Application::toggle_auditor() {
  auditor_reads_ = !auditor_reads_;
  return grant_rights(*home_);
}

Status Application::register_schema() {
  const std::string field = fmt::format("f{}", random_->below(1'000'000'000));
  const std::string text = fmt::format(
      R"({{"type":"record","name":"e","fields":[{{"name":"{}","type":"int","default":0}}]}})", field);
  TRY_ASSIGN(const auto id, registry_of(*home_).add(events() + "-value", schema::Kind::avro, text));
  schemas_.emplace_back(id, field);
  if (schema_ids_->insert(id).second) return {};
  return manage::failed(fmt::format("{} gives out the schema id {} a second time", home_->name(), id));
}

Status Application::bring_group_home() {
  if (!reads_elsewhere()) return {};
  TRY_ASSIGN(const Offset committed, committed_offset(reads_at_->client(), name_, events(0)));
  reads_at_ = home_;
  return committed < 0 ? Status() : commit_offset(home_->client(), name_, events(0), committed);
}

Status Application::try_group_at(Site& site) const {
  TRY_ASSIGN(const auto ends, site.client().list_offsets({events(0)}, -1));
  return commit_offset(site.client(), name_, events(0), ends.at(events(0)));
}

Status Application::write_astray(Site& site) {
  const auto records = new_records();
  for (const client::OutRecord& record : records) astray_.push_back(*record.value);
  return send(site, events(0), records);
}

Result<std::vector<StoredRecord>> Application::unread(client::Client& client, size_t partition) const {
  TRY_ASSIGN(auto records, read_partition(client, events(partition)));
  TRY_ASSIGN(const Offset committed, committed_offset(client, name_, events(partition)));
  std::erase_if(records, [&](const StoredRecord& record) { return record.offset < committed; });
  return records;
}

Result<std::vector<StoredRecord>> Application::poll(size_t partition, size_t count) const {
  TRY_ASSIGN(auto records, unread(reads_at_->client(), partition));
  records.resize(std::min(count, records.size()));
  const auto next = std::span(partitions_[partition].values).subspan(partitions_[partition].processed);
  TRY(expect_values(fmt::format("on {}, the group gets from {}", reads_at_->name(), events(partition).to_string()),
                    values_of(records), next.first(std::min(next.size(), records.size()))));
  return records;
}

Status Application::check_no_repeats(client::Client& client) const {
  const auto records = unread(client, 0);
  if (!records || records->empty()) return {};
  const auto processed = std::span(partitions_[0].values).first(partitions_[0].processed);
  if (std::ranges::count(processed, records->front().value) == 0) return {};
  return manage::failed(fmt::format("the running group {} gets {} again", name_, *records->front().value));
}

Status Application::check_events(Site& site, size_t partition) const {
  const Partition& model = partitions_[partition];
  const std::string where = fmt::format("on {}, {}", site.name(), events(partition).to_string());
  TRY_ASSIGN(const auto stored, read_partition(site.client(), events(partition)));
  const Values found = values_of(stored);
  Values wanted;
  for (size_t i = 0; i < model.values.size(); ++i)
    if (i >= model.trimmed || std::ranges::count(found, model.values[i]) > 0) wanted.push_back(model.values[i]);
  TRY(expect_values(where + " has", found, wanted));
  if (&site == home_ && reads_elsewhere()) return {};
  TRY_ASSIGN(const auto next, unread(site.client(), partition));
  return expect_values(where + " gives its group", values_of(next), std::span(model.values).subspan(model.processed));
}

Status Application::check_table(Site& site) const {
  TRY_ASSIGN(const auto records, read_partition(site.client(), {table(), 0}));
  std::map<std::string, std::string> found;
  for (const StoredRecord& record : records) {
    found.erase(record.key);
    if (record.value) found[record.key] = *record.value;
  }
  const auto rows = [](const std::map<std::string, std::string>& all) {
    Values out;
    out.reserve(all.size());
    for (const auto& [key, value] : all) out.push_back(key + "=" + value);
    return out;
  };
  return expect_values(fmt::format("on {}, {} has", site.name(), table()), rows(found), rows(table_));
}

Status Application::check_schemas(Site& site) const {
  const schema::RegistryClient registry = registry_of(site);
  const auto expect = [&](const std::string& path, const std::string& field) -> Status {
    const auto reply = registry.call({"GET", path});
    if (reply && reply->find(field) != std::string::npos) return {};
    return manage::failed(fmt::format("on {}, {} is not the schema with the field {}", site.name(), path, field));
  };
  for (const auto& [id, field] : schemas_) TRY(expect(fmt::format("/schemas/ids/{}", id), field));
  if (schemas_.empty()) return {};
  return expect(fmt::format("/subjects/{}-value/versions/latest", events()), schemas_.back().second);
}

Status Application::check_rights(Site& site) const {
  const bool auditor_reads = site.allows(kAuditor, auth::Operation::read, events());
  if (auditor_reads != auditor_reads_)
    return manage::failed(fmt::format("on {}, the auditor has {} the right to read {}", site.name(),
                                      auditor_reads ? "gained" : "lost", events()));
  if (!site.allows("User:" + name_, auth::Operation::write, events()))
    return manage::failed(fmt::format("on {}, the producer has lost the right to write {}", site.name(), events()));
  return {};
}

Status Application::check_job() const {
  if (!job_rows_) return {};
  Values found, wanted = *job_rows_;
  for (client::Patience patience(60'000); found.size() < wanted.size() && patience.pause();) {
    TRY_ASSIGN(const auto records, read_partition(home_->client(), {output(), 0}));
    found = values_of(records);
  }
  std::ranges::sort(found);
  std::ranges::sort(wanted);
  return expect_values(fmt::format("the job {} has written", name_), found, wanted);
}

Status Application::check(Site& site) const {
  TRY(expect_values(fmt::format("only the cluster that {} has left has", name_), astray_, {}));
  site.client().forget_leaders();
  if (const auto topic = site.client().topic(events()); !topic)
    return manage::failed(fmt::format("on {}, {}", site.name(), topic.error().detail));
  for (size_t partition = 0; partition < partitions_.size(); ++partition) TRY(check_events(site, partition));
  if (has_table_) TRY(check_table(site));
  TRY(check_rights(site));
  TRY(check_schemas(site));
  return check_job();
}

}  // namespace weir::model
