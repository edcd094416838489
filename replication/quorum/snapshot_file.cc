#include "replication/quorum/snapshot_file.h"

#include <charconv>

#include <fmt/format.h>

#include "base/util/check.h"
#include "base/wire/codec.h"
#include "base/wire/records/snapshot_footer_record.h"
#include "base/wire/records/snapshot_header_record.h"
#include "replication/quorum/voter_records.h"

namespace weir::replication {

namespace {

constexpr std::string_view kSuffix = ".checkpoint";
constexpr size_t kOffsetDigits = 20, kEpochDigits = 10;

template <class Number>
bool parse_digits(std::string_view text, Number& out) {
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size() && out >= 0;
}

Error damaged(size_t position, const char* what) {
  return Error(ErrorCode::corrupt_message, "metadata snapshot", fmt::format("{} at position {}", what, position));
}

bool is_control(const wire::RecordBatchView& batch, wire::ControlType wanted) {
  if (!batch.is_control()) return false;
  auto records = wire::RecordIterator::open(batch);
  auto first = records ? records->next() : std::nullopt;
  auto type = first ? wire::parse_control_key(*first) : Result<wire::ControlType>(ErrorCode::invalid_record);
  return type && *type == wanted;
}

}  // namespace

std::string snapshot_file_name(const LogEnd& id) {
  return fmt::format("{:020}-{:010}{}", id.offset, id.epoch, kSuffix);
}

std::optional<LogEnd> snapshot_of_file(std::string_view name) {
  LogEnd id;
  if (name.size() != kOffsetDigits + 1 + kEpochDigits + kSuffix.size() || !name.ends_with(kSuffix) ||
      name[kOffsetDigits] != '-' || !parse_digits(name.substr(0, kOffsetDigits), id.offset) ||
      !parse_digits(name.substr(kOffsetDigits + 1, kEpochDigits), id.epoch))
    return std::nullopt;
  return id;
}

template <class Message>
Buffer SnapshotEncoder::control_batch(wire::ControlType type, const Message& message) {
  wire::RecordBatchBuilder batch({.base_offset = next_offset_, .leader_epoch = id_.epoch, .control = true});
  batch.append_control(type, last_timestamp_, wire::encode_flat(message, 0));
  if (type == wire::ControlType::snapshot_header && voters_) {
    append_kraft_version(batch, last_timestamp_);
    append_voters(batch, last_timestamp_, *voters_);
  }
  next_offset_ += batch.count();
  return batch.build();
}

Buffer SnapshotEncoder::next() {
  if (part_ == Part::end) return {};
  if (part_ == Part::header) {
    part_ = Part::records;
    wire::SnapshotHeaderRecord header;
    header.last_contained_log_timestamp = last_timestamp_;
    return control_batch(wire::ControlType::snapshot_header, header);
  }
  const MetadataRecords records = records_();
  if (records.empty()) {
    part_ = Part::end;
    return control_batch(wire::ControlType::snapshot_footer, wire::SnapshotFooterRecord());
  }
  wire::RecordBatchBuilder batch({.base_offset = next_offset_, .leader_epoch = id_.epoch});
  for (const auto& r : records) batch.append(last_timestamp_, std::nullopt, wire::encode_metadata_record(r).bytes());
  next_offset_ += batch.count();
  return batch.build();
}

Status check_snapshot(ConstBytes file) {
  Offset next = 0;
  bool ended = false;
  for (size_t at = 0; at < file.size();) {
    if (ended) return damaged(at, "something follows the footer");
    auto batch = wire::validate_batch(file.subspan(at));
    if (!batch) return damaged(at, "a batch is damaged or cut off");
    const wire::RecordBatchView& b = batch->header;
    if (b.base_offset() != next) return damaged(at, "a batch is missing");
    next = b.end_offset();
    if (at == 0 && !is_control(b, wire::ControlType::snapshot_header)) return damaged(at, "there is no header");
    ended = is_control(b, wire::ControlType::snapshot_footer);
    at += b.size_in_bytes();
  }
  return ended ? Status() : damaged(file.size(), "the footer is missing");
}

Result<std::optional<VoterSet>> snapshot_voters(ConstBytes file) {
  TRY_ASSIGN(const RecordedVoters recorded, read_voter_records(file));
  return recorded.empty() ? std::nullopt : std::optional(recorded.rbegin()->second);
}

Result<MetadataRecords> metadata_records(const wire::RecordBatchView& batch) {
  MetadataRecords out;
  if (batch.is_control()) return out;
  TRY_ASSIGN(auto records, wire::RecordIterator::open(batch));
  while (auto r = records.next()) {
    TRY_ASSIGN(auto record, wire::decode_metadata_record(r->value.value_or(ConstBytes{})));
    out.push_back(std::move(record));
  }
  TRY(records.status());
  return out;
}

Status read_snapshot(ConstBytes file, const std::function<void(const MetadataRecords&)>& each) {
  wire::BatchIterator batches(file);
  while (auto batch = batches.next()) {
    TRY_ASSIGN(MetadataRecords records, metadata_records(*batch));
    if (!records.empty()) each(records);
  }
  return batches.status();
}

}  // namespace weir::replication
