#include "broker/diagnosis/losses/loss_store.h"

#include <sstream>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"

namespace weir::broker {
namespace {

constexpr const char* kLossesCell = "open-losses";
constexpr size_t kLossesCellBytes = 128 << 10;
constexpr uint64_t kLossesShrinkBytes = 16 << 20;
constexpr Duration kLossesWriteEvery = 10s, kLossesCatchUpMax = 5s;

service::StateRecord record_of_account(const LossAccount& account) {
  return {account.kind + "/" + account.subject, Buffer::copy_of(as_bytes(JsonWriter().value(account).take()))};
}

Error losses_unavailable() {
  return {ErrorCode::leader_not_available, "losses",
          fmt::format("{} is not available; solve the other problems of `weir health` first", kLossesTopic)};
}

}  // namespace

LossStore::LossStore(LocalNode& node, LossBook& book, bool stored)
    : node_(node), book_(book), stored_(stored), log_(node.state_log(kLossesTopic, *this, kLossesShrinkBytes)) {}

Result<LossAccount> LossStore::parse(std::string_view json) {
  TRY_ASSIGN(LossAccount account, JsonFields::parse<LossAccount>(json, JsonFields::Check::types));
  if (!account.is_valid()) return Error(ErrorCode::invalid_request, "losses", "a value is missing or out of range");
  return account;
}

void LossStore::start() {
  std::istringstream lines{std::string(as_string(node_.services().logs.read_cell(kLossesCell)))};
  for (std::string line; std::getline(lines, line);)
    if (const auto account = parse(line)) book_.merge(*account, false, node_.runtime.wall_now());
  if (stored_) log_->start();
  catch_up([this](const Status&) { loaded_ = true; });
}

void LossStore::stop() {
  save_cell();
  lifetime_.end();
  log_->stop();
}

void LossStore::tick() {
  if (!stored_) return;
  const bool due = loaded_ && node_.runtime.now() >= next_write_;
  if (due) next_write_ = node_.runtime.now() + kLossesWriteEvery;
  if (due || std::ranges::any_of(book_.entries, [](const auto& e) { return e.second.urgent; })) save_cell();
  if (!loaded_ || writing_ > 0) return;
  std::vector<LossAccount> accounts;
  for (auto& [key, entry] : book_.entries)
    if ((std::exchange(entry.urgent, false) || due) && entry.unsent) accounts.push_back(entry.account);
  writing_ = accounts.size();
  for (const LossAccount& account : accounts) write(account, lifetime_.guard([this](const Status&) { --writing_; }));
}

void LossStore::save_cell() {
  if (!stored_) return;
  std::multimap<std::pair<service::Severity, bool>, const LossAccount*, std::greater<>> worst_first;
  for (const auto& [key, entry] : book_.entries)
    if (const auto open = entry.account.finding(node_.runtime.wall_now());
        open || entry.unsent || entry.account.holds_mute())
      worst_first.insert({{open ? open->severity : service::Severity::info, entry.unsent}, &entry.account});
  std::string lines;
  for (const auto& [rank, account] : worst_first)
    if (lines.size() < kLossesCellBytes) lines += JsonWriter().value(*account).take() + "\n";
  // On a full disk, the journal's last room is for the metadata.
  log::LogSet& logs = node_.services().logs;
  if (logs.storage() == log::StorageState::writable && as_string(logs.read_cell(kLossesCell)) != lines)
    logs.write_cell(kLossesCell, as_bytes(lines), [](const Status&) {});
}

void LossStore::write(const LossAccount& account, const Done& done) {
  const auto written = [this, alive = lifetime_.watch(), account, done](const Status& status) {
    if (alive && status) book_.merge(account, false, node_.runtime.wall_now());
    if (alive && writing_ == 0) save_cell();
    done(status ? Status() : losses_unavailable());
  };
  if (!stored_) return written({});
  log_->request(record_of_account(account), written);
}

void LossStore::catch_up(const Done& done) {
  if (!stored_) return done({});
  log_->catch_up(kLossesCatchUpMax, [done](const Status& current) { done(current ? Status() : losses_unavailable()); });
}

/// Nothing in the book is ever void. If the log has lost records, they are written again.
void LossStore::on_reset() {
  for (auto& [key, entry] : book_.entries) entry.unsent = true;
}

Status LossStore::replay(const wire::RecordView& record, bool again) {
  if (again || !record.value) return {};
  TRY_ASSIGN(const LossAccount account, parse(as_string(*record.value)));
  book_.merge(account, true, node_.runtime.wall_now());
  return {};
}

void LossStore::write_state(Done done) {
  std::vector<service::StateRecord> records;
  records.reserve(book_.entries.size());
  for (const auto& [key, entry] : book_.entries) records.push_back(record_of_account(entry.account));
  log_->write(records, std::move(done));
}

}  // namespace weir::broker
