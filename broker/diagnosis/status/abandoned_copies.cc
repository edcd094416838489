#include "broker/diagnosis/status/abandoned_copies.h"

#include <fmt/format.h>

#include "base/cluster/copy_mark.h"
#include "broker/diagnosis/health/problem_list.h"

namespace weir::broker {
namespace {

constexpr Duration kMarksPause = std::chrono::seconds(5);

std::string mirror_of_mark(const std::string& mark) {
  const std::string rest = mark.substr(mark.find(':') + 1);
  return rest.substr(0, rest.find(':'));
}

}  // namespace

AbandonedCopies::AbandonedCopies(LocalNode& node, std::function<bool(const std::string&)> lacks_mirror)
    : node_(node), lacks_mirror_(std::move(lacks_mirror)) {
  node.services().quorum.add_listener(*this);
}

void AbandonedCopies::stop(std::function<void()> done) {
  lifetime_.end();
  done();
}

void AbandonedCopies::on_metadata(const replication::ImagePtr& image, const replication::MetadataDelta& delta) {
  for (const auto& [type, name] : delta.changed_configs)
    if (type == replication::ConfigType::topic && (marked_[name] = image->copy_mark(name)).empty()) marked_.erase(name);
  if (!marked_.empty() && !timer_.armed()) node_.runtime.arm_in(timer_, kMarksPause);
}

void AbandonedCopies::look() {
  const auto before = std::exchange(marks_, {});
  for (const auto& [topic, mark] : marked_) {
    Mark& now = marks_[mark];
    if (now.topic.empty()) now = {topic, 0, node_.runtime.now()};
    const auto found = mark.starts_with(kRestoreMark) ? node_.topic(topic) : std::nullopt;
    for (size_t p = 0; found && p < found->partitions; ++p)
      if (const auto end = node_.ends->end_of({topic, static_cast<PartitionId>(p)}))
        now.ends += static_cast<uint64_t>(end->high_watermark);
  }
  for (auto& [mark, now] : marks_) {
    const auto last = before.find(mark);
    if (last != before.end() &&
        (mark.starts_with(kRestoreMark) ? now.ends == last->second.ends : lacks_mirror_(mirror_of_mark(mark))))
      now.active = last->second.active;
  }
  if (!marked_.empty()) node_.runtime.arm_in(timer_, kMarksPause);
}

void AbandonedCopies::add_findings(service::Findings& out) {
  for (const auto& [mark, seen] : marks_) {
    const bool restores = mark.starts_with(kRestoreMark);
    if (!marked_.contains(seen.topic) || (!restores && !lacks_mirror_(mirror_of_mark(mark))) ||
        node_.runtime.now() - seen.active < std::chrono::milliseconds(restores ? kRestoreQuietMs : kMirrorGoneMs))
      continue;
    out.found.push_back({.kind = "copy_abandoned",
                         .subject = mark,
                         .detail = fmt::format("{} is one of them. {}, or delete them.", seen.topic,
                                               restores ? "If the restore has ended, run the same command again"
                                                        : "Their mirror is gone: stop it to make them writable"),
                         .about = {seen.topic},
                         .next = restores ? "" : health::command_on("mirror stop", mirror_of_mark(mark))});
  }
}

}  // namespace weir::broker
