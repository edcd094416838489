#include "log/state/checkpoint_text.h"

#include "base/io/bulk_work.h"

namespace weir::log {
namespace {

/// Leaves out the logs for which `offset_of` gives kNoOffset.
std::string offsets_to_text(const LogState& state, Offset (*offset_of)(const LogState::Log&)) {
  std::string lines;
  size_t count = 0;
  for (const LogState::Log& log : state.logs) {
    const Offset offset = offset_of(log);
    if (offset == kNoOffset) continue;
    CHECK(offset >= 0, "a checkpointed offset is never negative", offset);
    lines.append(log.tp.topic).append(" ").append(std::to_string(log.tp.partition));
    lines.append(" ").append(std::to_string(offset)).append("\n");
    ++count;
  }
  io::give_way();
  return "0\n" + std::to_string(count) + "\n" + std::move(lines);
}

}  // namespace

CheckpointTexts checkpoint_texts(const LogState& state) {
  using Log = LogState::Log;
  CheckpointTexts texts;
  texts["recovery-point-offset-checkpoint"] = offsets_to_text(state,
                                                              [](const Log& l) { return l.stored.recovery.offset; });
  texts["replication-offset-checkpoint"] = offsets_to_text(state, [](const Log& l) { return l.stored.high_watermark; });
  texts["log-start-offset-checkpoint"] = offsets_to_text(
      state, [](const Log& l) { return l.stored.log_start > l.first_segment ? l.stored.log_start : kNoOffset; });
  return texts;
}

void write_checkpoint_texts(io::FileSystem& fs, const std::string& dir, const CheckpointTexts& texts) {
  for (const auto& [name, text] : texts) (void)fs.write_file(dir + "/" + name, 0, as_bytes(text)).ok();
}

}  // namespace weir::log
