#include "processor/sinks/files/part_note.h"

#include "base/util/codec.h"

namespace weir::processor {

constexpr uint8_t kPartNoteVersion = 1;

std::string PartNote::encode() const {
  StateWriter out;
  const auto list = [&](const std::vector<std::string>& texts) {
    out.count(texts.size());
    for (const std::string& text : texts) out.string(text);
  };
  out.u8(kPartNoteVersion);
  out.string(folder);
  out.string(machine);
  out.string(last_file);
  out.count(drafts.size());
  for (const PartDraft& d : drafts) {
    out.string(d.path);
    out.string(d.name);
    out.u8(d.state == PartDraft::State::open ? 0 : 1);
    out.i64(d.bytes);
    out.i64(d.rows);
    out.i64(d.opened_ms);
    out.string(d.upload_id);
    list(d.etags);
  }
  out.count(waiting.size());
  for (const auto& [partition, since_ms] : waiting) {
    out.string(partition);
    out.i64(since_ms);
  }
  list(committed);
  return {out.bytes().begin(), out.bytes().end()};
}

Result<PartNote> PartNote::decode(const std::string& bytes) {
  PartNote note;
  if (bytes.empty()) return note;
  StateReader in(as_bytes(bytes));
  const auto list = [&](std::vector<std::string>& texts) {
    texts.resize(in.count());
    for (std::string& text : texts) text = in.string();
  };
  if (in.u8() != kPartNoteVersion) in.fail();
  note.folder = in.string();
  note.machine = in.string();
  note.last_file = in.string();
  note.drafts.resize(in.count(29));
  for (PartDraft& d : note.drafts) {
    d.path = in.string();
    d.name = in.string();
    d.state = in.u8() == 0 ? PartDraft::State::open : PartDraft::State::publishing;
    d.bytes = in.i64();
    d.rows = in.i64();
    d.opened_ms = in.i64();
    d.upload_id = in.string();
    list(d.etags);
  }
  for (uint64_t n = in.count(9); n > 0; --n) {
    const std::string partition(in.string());
    note.waiting[partition] = in.i64();
  }
  list(note.committed);
  if (in.ok() && in.at_end()) return note;
  return Error(ErrorCode::malformed, "checkpoint",
               "its list of files is damaged, or comes from a newer release than this node has");
}

}  // namespace weir::processor
