#include "broker/coordinators/share/letter_writer.h"

#include <fmt/format.h>

#include "base/config/dead_letter_keys.h"
#include "broker/context/topic_creator.h"
#include "broker/context/topic_settings.h"
#include "broker/coordinators/share/letter_topic.h"

namespace weir::broker {
namespace {

constexpr Duration kLetterTimeout = std::chrono::seconds(5), kLetterPause = std::chrono::seconds(1);
constexpr size_t kLetterReadBytes = size_t{1} << 20, kLetterGroupsMax = 10'000;

const char* remedy_for_letters(ErrorCode code) {
  if (code == ErrorCode::invalid_record) return "A compacted topic needs keys: set cleanup.policy=delete on it.";
  if (code == ErrorCode::message_too_large) return "Raise its max.message.bytes.";
  return "Check its replicas and settings with `weir topic describe`.";
}

}  // namespace

struct LetterWriter::Attempt {
  LetterDraft draft;
  TopicPartition target;
  Done done;
  Uuid target_id{};
};

void LetterWriter::write(const std::string& group, replication::Partition& source, std::vector<DeadLetter> letters,
                         Done done) {
  CHECK(!letters.empty(), "there are letters to write", group);
  const LetterTopic topic(node_, group, source.tp().topic);
  const auto attempt = std::make_shared<Attempt>(
      Attempt{{group, source.tp(), std::move(letters), node_.runtime.wall_now()}, {topic.name, 0}, std::move(done)});
  LetterDraft& draft = attempt->draft;
  if (!topic.unfit.empty()) {
    counts_of(group).lost += std::ssize(draft.letters);
    note_loss(draft, std::ssize(draft.letters),
              fmt::format("The last was for offset {} of {}. {}", draft.letters.back().offset, draft.source.to_string(),
                          topic.unfit));
    return attempt->done(draft.letters.size());
  }
  if (!topic.denied.empty()) return fail(attempt, ErrorCode::topic_authorization_failed, topic.denied);
  const replication::TopicImage* known = node_.image().topic(topic.name);
  if (!known || known->partitions.empty()) return create_topic(attempt);
  attempt->target_id = known->id;
  attempt->target.partition = draft.source.partition % static_cast<PartitionId>(known->partitions.size());
  const log::LogConfig limits = topic_settings(node_.image(), node_.config, topic.name).log;
  draft.bytes_max = std::min<size_t>(limits.max_message_bytes, limits.segment_bytes);
  topic.copies ? read_originals(attempt, source) : pack(attempt);
}

void LetterWriter::create_topic(const AttemptPtr& attempt) {
  auto created = lifetime_.guard([this, attempt](ErrorCode code) {
    if (code == ErrorCode::none) return attempt->done(size_t{0});
    fail(attempt, code,
         fmt::format("The dead-letter topic cannot be created: {}. Create it with {}=true.", error_name(code),
                     config::kTakesLettersKey));
  });
  node_.topics.ensure(attempt->target.topic, created,
                      {{config::kTakesLettersKey, "true"}, {"message.timestamp.type", "CreateTime"}});
}

void LetterWriter::read_originals(const AttemptPtr& attempt, replication::Partition& source) {
  const auto pack_below = [this, attempt](Offset end, BufferChain batches) {
    std::erase_if(attempt->draft.letters, [end](const DeadLetter& letter) { return letter.offset >= end; });
    attempt->draft.originals = std::move(batches);
    pack(attempt);
  };
  const Offset from = attempt->draft.letters.front().offset;
  if (from < source.log_start_offset()) return pack_below(source.log_start_offset(), {});
  source.read(from, kLetterReadBytes, true, replication::Isolation::read_uncommitted,
              lifetime_.guard([this, attempt, from, pack_below](Result<log::ReadResult> read) {
                if (read && read->next_offset > from) return pack_below(read->next_offset, std::move(read->batches));
                // A new leader's high watermark may still be below the record.
                const ErrorCode code = read ? ErrorCode::offset_not_available : read.code();
                fail(attempt, code,
                     fmt::format("Offset {} of {} cannot be read: {}. With {}=false, it is not needed.", from,
                                 attempt->draft.source.to_string(), error_name(code), config::kLetterCopyKey));
              }));
}

void LetterWriter::pack(const AttemptPtr& attempt) {
  const auto batch = std::make_shared<LetterBatch>();
  // The pool gets a copy, because the attempt must end on this thread.
  work_.run([batch, draft = attempt->draft] { *batch = make_letter_batch(draft); },
            [this, attempt, batch] { append(attempt, batch); });
  attempt->draft.originals.reset();
}

void LetterWriter::append(const AttemptPtr& attempt, const std::shared_ptr<LetterBatch>& batch) {
  if (!partitions_) partitions_ = node_.open_partitions();
  const service::ReadPartition target(attempt->target, attempt->target_id);
  partitions_->append(target, batch->bytes, kLetterTimeout, [this, attempt, batch](const Result<Offset>& at) {
    if (!at)
      return fail(attempt, at.code(),
                  fmt::format("Partition {} of the dead-letter topic does not take them: {}. {}",
                              attempt->target.partition, error_name(at.code()), remedy_for_letters(at.code())));
    const LetterDraft& draft = attempt->draft;
    const int64_t bare = std::ssize(batch->without_record);
    counts_of(draft.group).written += static_cast<int64_t>(batch->letters) - bare;
    counts_of(draft.group).without_record += bare;
    if (bare > 0)
      note_loss(draft, bare,
                fmt::format("The letter for offset {} of {} has only headers, because the record was gone or too "
                            "large. Check its retention, and max.message.bytes of the dead-letter topic.",
                            batch->without_record.back(), draft.source.to_string()));
    attempt->done(batch->letters);
  });
}

void LetterWriter::fail(const AttemptPtr& attempt, ErrorCode code, const std::string& why) {
  ++counts_of(attempt->draft.group).retries;
  delayed_.after(kLetterPause, [attempt, error = Error(code, "dead letters", why)] { attempt->done(error); });
}

void LetterWriter::note_loss(const LetterDraft& draft, int64_t count, std::string detail) {
  const replication::TopicImage* topic = node_.image().topic(draft.source.topic);
  losses_.count({.kind = "dead_letters_lost",
                 .subject = draft.group,
                 .source = fmt::format("{}/{}", (topic ? topic->id : Uuid()).to_string(), draft.source.partition),
                 .count = count,
                 .detail = std::move(detail),
                 .about = {.topic = draft.source.topic, .group = draft.group}},
                node_.runtime.wall_now());
}

LetterWriter::Counts& LetterWriter::counts_of(const std::string& group) {
  if (counts_.size() == kLetterGroupsMax && !counts_.contains(group)) counts_.clear();  // like a restart
  return counts_[group];
}

void LetterWriter::add_metrics(metrics::Exposition& out) const {
  for (const auto& [group, counts] : counts_) {
    out.add(metrics::Metric::group_dead_letters, counts.written, {group, "written"});
    out.add(metrics::Metric::group_dead_letters, counts.without_record, {group, "without_record"});
    out.add(metrics::Metric::group_dead_letters, counts.lost, {group, "lost"});
    out.add(metrics::Metric::group_dead_letter_retries, counts.retries, {group});
  }
}

}  // namespace weir::broker
