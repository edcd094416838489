#pragma once
#include <array>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/util/codec.h"

namespace weir::processor {

/// A part of a checkpoint, stored under an id of its own.
struct PartRef {
  uint64_t id = 0;
  uint64_t bytes = 0;
  std::array<uint64_t, 2> hash{};  // of the bytes; zero in files, which check themselves
};

/// What a checkpoint has besides its own bytes, where the list comes first. A part that has not changed also serves the
/// following checkpoints.
struct PartList {
  struct File {
    std::string name;
    std::vector<PartRef> parts;
  };
  std::vector<PartRef> state;         // what the operators wrote, in order
  std::vector<File> files;            // of the state on disk
  std::optional<uint64_t> journal{};  // the id of its first part after the checkpoint (job/format.md)

  std::vector<uint64_t> ids() const;
  void save(StateWriter& out) const;
  bool load(StateReader& in);
};

inline constexpr uint8_t kCheckpointVersion = 4;  // state/format.md
/// The ids of the parts that a checkpoint needs; none if the bytes are no checkpoint.
std::vector<uint64_t> named_parts(ConstBytes checkpoint);
/// Its PartList::journal.
std::optional<uint64_t> journal_start(ConstBytes checkpoint);
inline bool is_in_journal(std::optional<uint64_t> start, uint64_t part) { return start && part - *start <= UINT32_MAX; }

/// The note of an output (SinkNote) is stored as a file with this name.
std::string note_file(size_t output, bool has_drafts);
/// The output whose note a file is, if any.
std::optional<size_t> output_of_note(const std::string& file);
/// How often the job's script had been replaced when it wrote the checkpoint.
int64_t replacements_before(ConstBytes checkpoint);
void note_replacements(PartList& parts, int64_t count);
/// Whether some of the rows before a checkpoint are in files that readers cannot see yet.
bool has_drafts(ConstBytes checkpoint);

/// Collects the parts of a new checkpoint, and finds those that are in the store already.
class NewParts final : public PartSink {
 public:
  /// `stored` are the parts of the last durable checkpoint. Ids for new parts are taken from `next_id`.
  NewParts(const PartList& stored, uint64_t& next_id);
  void take(ConstBytes part) override;
  /// Adds a file of `bytes` bytes, which read(position, bytes) returns when they are written. A file that never changes
  /// is in the store already if one of its name and size is.
  using ReadFile = std::function<Result<Buffer>(uint64_t, size_t)>;
  void take_file(const std::string& name, uint64_t bytes, bool never_changes, const ReadFile& read);

  using Read = std::function<Result<Buffer>()>;
  struct Part {
    uint64_t id;
    Read read;  // as it goes to the store
  };
  /// If it is set, take() offers it each new part. One for which it returns null stays in memory.
  std::function<Read(ConstBytes)> keep_elsewhere;
  PartList list;
  std::vector<Part> missing;  // to be stored before the checkpoint

 private:
  std::map<std::array<uint64_t, 2>, PartRef> stored_;
  std::map<std::string, PartList::File> stored_files_;
  uint64_t& next_id_;
};

/// The bytes of a part as they came from the store. Errors: corrupt_message.
Result<Buffer> unpack_part(const PartRef& part, ConstBytes stored);

/// The parts of a restored checkpoint. Each is unpacked when it is needed, and freed with the next one.
class StoredParts final : public PartSource {
 public:
  StoredParts(std::vector<PartRef> parts, std::vector<Buffer> stored);
  std::optional<Buffer> next() override;
  uint64_t bytes_left() const override { return bytes_left_; }

 private:
  std::vector<PartRef> parts_;
  std::vector<Buffer> stored_;
  size_t next_ = 0;
  uint64_t bytes_left_ = 0;
};

}  // namespace weir::processor
