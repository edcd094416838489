#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "processor/formats/json/connect_types.h"
#include "processor/formats/json/json_decoder.h"
#include "processor/formats/json/json_values.h"
#include "processor/formats/json/json_writer.h"

namespace re2 {
class RE2;
}

/// The formats 'debezium-json' and 'canal-json': a record tells of rows that a database has inserted, updated or
/// deleted. The rows inside it are JSON objects like those of the format 'json'.
namespace weir::processor {

/// What a METADATA column can take from a change event.
struct EventMetadata {
  Envelope envelope;
  std::string_view key;     // behind `value.`
  std::string_view object;  // the member of the event that holds `member`; empty: the event itself
  std::string_view member;
  Type type;
};
std::vector<EventMetadata> event_metadata(Envelope envelope);

/// Gives each row of an event, and an update as the old row, which is taken back, and the new one. If the table has a
/// PRIMARY KEY and an update keeps it, the new row comes alone, unless the plan asks for old rows. An event gives all
/// of its rows or none.
class ChangeDecoder final : public RecordDecoder {
 public:
  /// As JsonDecoder's, for the table's value; also for its METADATA columns that come from the event.
  ChangeDecoder(const Table& table, size_t value_count, const std::vector<int>& wanted);
  ~ChangeDecoder() override;

  Outcome decode(std::string_view value, size_t readable, size_t row) override;
  bool has_more() const override { return next_ < changes_.size(); }
  Outcome decode_next(size_t row) override;
  bool takes_back() const override { return changes_[next_ - 1].taken_back; }
  bool lacks_old_row() const override { return lacks_old_row_; }
  void clear() override;
  const std::vector<const Vector*>& columns() const override { return columns_; }
  const std::string& failure() const override { return failure_; }

 private:
  struct Members;
  struct Change {
    std::string row;
    bool taken_back = false;
  };
  struct KnownSchema {
    std::string text;
    ConnectTypes types;
  };
  struct EventColumn {
    EventMetadata source;
    Vector values;
    JsonReader::Value value;  // in the present event
  };

  /// These return what is wrong with the event, or "".
  std::string read_event(std::string_view text);
  std::string read_debezium(const Members& event, std::string_view schema);
  std::string read_canal(const Members& event);
  void add_update(std::string_view before, std::string_view after);
  const ConnectTypes& types_of(std::string_view schema);

  const JsonFormat format_;
  const std::vector<std::string> key_;
  const bool finds_old_rows_;
  TableColumn row_{.type = kRow};
  std::vector<KnownSchema> schemas_;  // Recent events had these schemas.
  std::unique_ptr<re2::RE2> databases_, tables_;
  JsonDecoder rows_;
  JsonValues values_;
  std::vector<std::unique_ptr<EventColumn>> metadata_;
  std::vector<const Vector*> columns_;
  std::vector<Change> changes_;  // The current event makes these changes.
  size_t next_ = 0;
  bool lacks_old_row_ = false;
  std::string failure_;
};

/// Writes a row as an event that inserts it or deletes it. As in Flink, an update is one event of each kind.
class ChangeWriter final : public RowEncoder {
 public:
  ChangeWriter(const JsonFormat& format, const std::vector<RecordField>& fields)
      : format_(format), rows_(format, fields) {}
  void append(std::string& out, const std::vector<const Vector*>& values, size_t row) const override {
    append_change(out, values, row, RowKind::insert);
  }
  void append_change(std::string& out, const std::vector<const Vector*>& values, size_t row,
                     RowKind kind) const override;

 private:
  const JsonFormat format_;
  JsonWriter rows_;
};

}  // namespace weir::processor
