#include "replication/quorum/voter_records.h"

#include "base/wire/codec.h"
#include "base/wire/records/kraft_version_record.h"
#include "base/wire/records/voters_record.h"

namespace weir::replication {
namespace {

Result<VoterSet> decode_voters(ConstBytes value) {
  TRY_ASSIGN(const auto record, wire::decode<wire::VotersRecord>(Buffer::copy_of(value), 0));
  std::vector<Voter> voters;
  for (const auto& v : record.voters) {
    if (v.voter_id < 0 || v.endpoints.empty())
      return Error(ErrorCode::malformed, "VotersRecord", "a voter lacks an id or an endpoint");
    voters.push_back({v.voter_id, v.voter_directory_id, {v.endpoints[0].host, v.endpoints[0].port}});
  }
  VoterSet set(std::move(voters));
  if (set.size() == 0 || std::ranges::adjacent_find(set.all(), {}, &Voter::id) != set.all().end())
    return Error(ErrorCode::malformed, "VotersRecord", "there are no voters, or an id is repeated");
  return set;
}

}  // namespace

void append_kraft_version(wire::RecordBatchBuilder& batch, WallMillis timestamp) {
  wire::KRaftVersionRecord record;
  record.kraft_version = 1;
  batch.append_control(wire::ControlType::kraft_version, timestamp, wire::encode_flat(record, 0));
}

void append_voters(wire::RecordBatchBuilder& batch, WallMillis timestamp, const VoterSet& voters) {
  wire::VotersRecord record;
  for (const Voter& v : voters.all())
    record.voters.push_back({v.id, v.directory_id, {{kVoterListener, v.endpoint.host, v.endpoint.port}}, {0, 1}});
  batch.append_control(wire::ControlType::kraft_voters, timestamp, wire::encode_flat(record, 0));
}

Result<RecordedVoters> read_voter_records(ConstBytes bytes) {
  RecordedVoters recorded;
  wire::BatchIterator batches(bytes);
  while (const auto batch = batches.next()) {
    if (!batch->is_control()) continue;
    TRY_ASSIGN(auto records, wire::RecordIterator::open(*batch));
    while (const auto record = records.next()) {
      TRY_ASSIGN(const wire::ControlType type, wire::parse_control_key(*record));
      if (type != wire::ControlType::kraft_voters) continue;
      TRY_ASSIGN(VoterSet voters, decode_voters(record->value.value_or(ConstBytes())));
      recorded[{batch->leader_epoch(), record->offset}] = std::move(voters);
    }
    TRY(records.status());
  }
  TRY(batches.status());
  return recorded;
}

std::vector<uint8_t> write_voter_records(const RecordedVoters& recorded) {
  std::vector<uint8_t> bytes;
  for (const auto& [at, voters] : recorded) {
    wire::RecordBatchBuilder batch({.base_offset = at.offset, .leader_epoch = at.epoch, .control = true});
    append_voters(batch, 0, voters);
    const Buffer built = batch.build();
    bytes.insert(bytes.end(), built.data(), built.data() + built.size());
  }
  return bytes;
}

}  // namespace weir::replication
