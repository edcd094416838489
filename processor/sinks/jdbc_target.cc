#include <fmt/format.h>
#include <re2/re2.h>

#include "processor/expr/text.h"
#include "processor/sinks/jdbc_dialect.h"

namespace weir::processor {
namespace {

/// Rows of a table in a database. The output's row in kOutputsTable changes in the same transaction.
class JdbcTarget final : public Target {
 public:
  JdbcTarget(const Table& table, std::unique_ptr<JdbcDialect> dialect)
      : key_(table.key_fields()), value_(table.value_fields()), dialect_(std::move(dialect)) {}

  Result<LastRows> take_over(const TargetWriter& writer) override {
    output_ = dialect_->text_literal(writer.output);
    epoch_ = writer.epoch;
    described_ = false;
    TRY(server_.open(writer.stop));
    // The first attempt fails if somebody else creates the table at the same time.
    if (!dialect_->create_outputs_table()) TRY(dialect_->create_outputs_table());
    TRY(in_transaction([&] { return claim(writer.updating); }));
    return last_;
  }

  Status write(std::span<const OutputRow> rows) override {
    LastRows last = last_;
    for (const OutputRow& r : rows) last[r.lane] = r.sequence;
    TRY(in_transaction([&]() -> Status {
      if (!described_) {
        TRY(dialect_->describe());
        TRY(dialect_->check_writable());
        described_ = true;
      }
      TRY(note(last));
      return write_rows(rows);
    }));
    last_ = std::move(last);
    return {};
  }

  bool refuses_all(const Error& refusal) override { return !described_ || dialect_->refuses_all(refusal); }
  std::string warning() const override { return dialect_->warning(); }

  void make_readable(OutputRow& row) override {
    value_.make_json(row.value);
    if (row.key) key_.make_json(*row.key);
  }

 private:
  Status in_transaction(const std::function<Status()>& work) {
    Status done = server_.begin();
    if (done) done = work();
    if (done) done = server_.commit();
    if (!done) server_.roll_back();
    return done;
  }

  /// If two hosts claim it, the newer one wins, whichever comes first. The lock also waits for a commit whose answer
  /// was lost.
  Status claim(bool updating) {
    TRY(server_.run(fmt::format("INSERT INTO {} VALUES ({}, {}, '{{}}') {}", kOutputsTable, output_, epoch_,
                                dialect_->unless_known())));
    TRY_ASSIGN(const auto known, server_.run(fmt::format("SELECT epoch, last_rows FROM {} WHERE output = {} FOR UPDATE",
                                                         kOutputsTable, output_),
                                             {.rows = 1, .columns = 2}));
    static const RE2 kLane(R"re("(-?\d+)": ?(\d+))re");
    re2::StringPiece lanes(known.cells.at(0).at(1));
    last_.clear();
    if (!updating || parse_int(known.cells[0][0]) == epoch_)
      for (int64_t lane = 0, sequence = 0; RE2::FindAndConsume(&lanes, kLane, &lane, &sequence);)
        last_[lane] = sequence;
    return note(last_, "<=");
  }

  /// `holder` compares the epoch of the output's last writer with this one.
  Status note(const LastRows& last, const char* holder = "=") {
    std::string lanes;
    for (const auto& [lane, sequence] : last)
      lanes += fmt::format("{}\"{}\":{}", lanes.empty() ? "" : ",", lane, sequence);
    TRY_ASSIGN(const auto mine,
               server_.run(fmt::format("UPDATE {0} SET epoch = {1}, last_rows = '{{{2}}}' WHERE output = {3} AND "
                                       "epoch {4} {1}",
                                       kOutputsTable, epoch_, lanes, output_, holder)));
    if (mine.changed == 1) return {};
    return Error(ErrorCode::invalid_producer_epoch, dialect_->system, "another node writes these rows");
  }

  Status write_rows(std::span<const OutputRow> rows) {
    // If several rows have one key, only the last one counts; a statement may not change a row twice.
    std::map<std::string_view, const OutputRow*> latest;
    for (const OutputRow& r : rows)
      if (r.key) latest[*r.key] = &r;
    std::string changed, deleted;
    for (const OutputRow& r : rows) {
      if (r.key && latest[*r.key] != &r) continue;
      TypedRow& row = r.deletes ? key_ : value_;
      TRY(row.read(r.deletes ? *r.key : r.value));
      TRY(dialect_->add(r.deletes ? deleted : changed, row, r.deletes));
    }
    if (!deleted.empty()) TRY(dialect_->write(deleted, true));
    return changed.empty() ? Status() : dialect_->write(changed, false);
  }

  TypedRow key_, value_;
  const std::unique_ptr<JdbcDialect> dialect_;
  DatabaseConnection& server_ = dialect_->server();
  std::string output_;  // as a literal
  int64_t epoch_ = 0;
  LastRows last_;
  bool described_ = false;
};

}  // namespace

MadeTarget make_jdbc_target(const TargetSetup& setup) {
  TRY_ASSIGN(auto dialect, make_jdbc_dialect(setup, false));
  return std::unique_ptr<Target>(std::make_unique<JdbcTarget>(setup.table, std::move(dialect)));
}

}  // namespace weir::processor
