#include "processor/sinks/target_thread.h"

#include <gtest/gtest.h>

#include <future>
#include <optional>
#include <set>
#include <stdexcept>
#include <thread>

#include "base/service/fault_scope.h"
#include "tests/sim/sim_node.h"
#include "tests/sim/sim_runtime.h"
#include "tests/sim/sim_world.h"

namespace weir::processor {
namespace {

OutputRow row(int64_t sequence) {
  OutputRow r;
  r.value = std::to_string(sequence);
  r.sequence = sequence;
  return r;
}

/// A system that keeps rows, and whose next calls can fail.
struct TargetWorld {
  std::vector<int64_t> rows;
  std::vector<Status> failures;  // of the next writes; the rows arrive nevertheless if `applied`
  bool applied = false, knows_rows = true;
  std::set<int64_t> refused;
  int connections = 0, writes = 0;
  size_t rows_max = 1000;  // more are too large
  bool throws = false;
  bool refuses_all = false, may_misjudge = false;
  std::shared_ptr<service::FaultScope> writes_for;
};

class FakeTarget final : public Target {
 public:
  explicit FakeTarget(TargetWorld& w) : w_(w) {}
  Result<LastRows> take_over(const TargetWriter&) override {
    ++w_.connections;
    if (w_.rows.empty() || !w_.knows_rows) return LastRows();
    return LastRows{{-1, w_.rows.back()}};
  }
  Status write(std::span<const OutputRow> rows) override {
    ++w_.writes;
    w_.writes_for = service::FaultScope::current();
    if (w_.throws) throw std::runtime_error("thrown");
    if (rows.size() > w_.rows_max) return Error(ErrorCode::message_too_large, "fake", "too large");
    Status s;
    if (!w_.failures.empty()) {
      s = w_.failures.front();
      w_.failures.erase(w_.failures.begin());
      if (!w_.applied) return s;
    }
    for (const OutputRow& r : rows)
      if (w_.refused.contains(r.sequence)) return Error(ErrorCode::invalid_record, "fake", "no");
    for (const OutputRow& r : rows) w_.rows.push_back(r.sequence);
    return s;
  }
  bool refuses_all(const Error&) override { return w_.refuses_all; }
  bool may_misjudge() const override { return w_.may_misjudge; }

 private:
  TargetWorld& w_;
};

struct Driver {
  explicit Driver(TargetWorld& w, TargetThread::SetAside set_aside = nullptr)
      : thread(
            "test", [&w] { return Result<std::unique_ptr<Target>>(std::make_unique<FakeTarget>(w)); },
            std::move(set_aside)) {}
  Result<LastRows> take_over() {
    std::promise<Result<LastRows>> answer;
    thread.take_over({"job/0", 1}, [&](Result<LastRows> r) { answer.set_value(std::move(r)); });
    return answer.get_future().get();
  }
  Status append(std::vector<OutputRow> rows) {
    std::promise<Status> answer;
    thread.append(std::move(rows), [&](Status s) { answer.set_value(std::move(s)); });
    return answer.get_future().get();
  }
  TargetThread thread;
};

const Error kLost(ErrorCode::connection_failed, "fake", "lost");

TEST(TargetThread, WritesRowsInOrder) {
  TargetWorld w;
  Driver d(w);
  ASSERT_TRUE(d.take_over().ok());
  EXPECT_TRUE(d.append({row(1), row(2)}).ok());
  EXPECT_TRUE(d.append({row(3)}).ok());
  EXPECT_EQ(w.rows, (std::vector<int64_t>{1, 2, 3}));
}

TEST(TargetThread, TriesAgainAfterALostConnection) {
  TargetWorld w;
  Driver d(w);
  ASSERT_TRUE(d.take_over().ok());
  w.failures = {kLost, kLost};
  EXPECT_TRUE(d.append({row(1), row(2)}).ok());
  EXPECT_EQ(w.rows, (std::vector<int64_t>{1, 2}));
  EXPECT_EQ(w.connections, 3);
  EXPECT_EQ(d.thread.problem(), "");
}

TEST(TargetThread, DoesNotRepeatRowsWhoseAnswerWasLost) {
  TargetWorld w;
  Driver d(w);
  ASSERT_TRUE(d.take_over().ok());
  w.failures = {kLost};
  w.applied = true;
  EXPECT_TRUE(d.append({row(1), row(2)}).ok());
  EXPECT_EQ(w.rows, (std::vector<int64_t>{1, 2}));
}

TEST(TargetThread, NamesTheRefusedRow) {
  TargetWorld w;
  w.refused = {3};
  Driver d(w);
  ASSERT_TRUE(d.take_over().ok());
  const Status s = d.append({row(1), row(2), row(3), row(4)});
  ASSERT_FALSE(s.ok());
  EXPECT_EQ(s.error().detail.find("no; the row is 3; "), 0u) << s.error().detail;
  EXPECT_EQ(w.rows, (std::vector<int64_t>{1, 2}));
}

TEST(TargetThread, SetsRefusedRowsAsideAndWritesTheOthersInOrder) {
  TargetWorld w;
  w.refused = {1, 4, 5};
  std::vector<int64_t> aside;
  Driver d(w, [&](const OutputRow& r, const std::string& why, const std::function<void(Status)>& done) {
    EXPECT_EQ(why, "no");
    // Later rows are written only afterwards: a restarted job takes all before them for written.
    EXPECT_TRUE(w.rows.empty() || w.rows.back() < r.sequence);
    aside.push_back(r.sequence);
    done({});
  });
  ASSERT_TRUE(d.take_over().ok());
  EXPECT_TRUE(d.append({row(1), row(2), row(3), row(4), row(5), row(6)}).ok());
  EXPECT_EQ(w.rows, (std::vector<int64_t>{2, 3, 6}));
  EXPECT_EQ(aside, (std::vector<int64_t>{1, 4, 5}));
  EXPECT_EQ(d.thread.refused_rows(), 3);
}

TEST(TargetThread, SetsARowAsideOnceAlthoughTheConnectionIsLostBehindIt) {
  TargetWorld w;
  w.refused = {2};
  w.knows_rows = false;
  int aside = 0;
  Driver d(w, [&](const OutputRow&, const std::string&, const std::function<void(Status)>& done) {
    ++aside;
    w.failures = {kLost};
    done({});
  });
  ASSERT_TRUE(d.take_over().ok());
  EXPECT_TRUE(d.append({row(1), row(2), row(3)}).ok());
  EXPECT_EQ(w.rows, (std::vector<int64_t>{1, 3}));
  EXPECT_EQ(aside, 1);
}

void leave_out(const OutputRow&, const std::string&, const std::function<void(Status)>& done) { done({}); }

TEST(TargetThread, AnErrorOfAllRowsEndsTheOutput) {
  for (const bool may_misjudge : {false, true}) {
    TargetWorld w;
    w.refused = {1, 2}, w.refuses_all = true, w.may_misjudge = may_misjudge;
    Driver d(w, leave_out);
    ASSERT_TRUE(d.take_over().ok());
    EXPECT_EQ(d.append({row(1), row(2)}).code(), ErrorCode::invalid_config);
  }
}

TEST(TargetThread, RowsThatAreTakenOutweighATargetThatMayMisjudge) {
  TargetWorld w;
  w.refused = {1, 3, 4, 5, 6, 7}, w.refuses_all = w.may_misjudge = true;
  Driver d(w, leave_out);
  ASSERT_TRUE(d.take_over().ok());
  EXPECT_TRUE(d.append({row(1), row(2), row(3)}).ok());
  EXPECT_EQ(d.append({row(4), row(5), row(6), row(7)}).code(), ErrorCode::invalid_config);
}

TEST(TargetThread, EndsIfARefusedRowCannotBeSetAside) {
  TargetWorld w;
  w.refused = {2};
  Driver d(w, [&](const OutputRow&, const std::string&, const std::function<void(Status)>& done) {
    done(ErrorCode::invalid_producer_epoch);
  });
  ASSERT_TRUE(d.take_over().ok());
  EXPECT_EQ(d.append({row(1), row(2), row(3)}).code(), ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(w.rows, std::vector<int64_t>{1});
}

TEST(TargetThread, WritesNothingAfterAnErrorThatLasts) {
  TargetWorld w;
  w.refused = {2};
  Driver d(w);
  ASSERT_TRUE(d.take_over().ok());
  EXPECT_EQ(d.append({row(1), row(2)}).code(), ErrorCode::invalid_record);
  EXPECT_EQ(d.append({row(3)}).code(), ErrorCode::invalid_record);
  EXPECT_EQ(w.rows, std::vector<int64_t>{1});
}

TEST(TargetThread, RepeatsOnlyThePartThatFailed) {
  TargetWorld w;
  w.knows_rows = false;
  w.rows_max = 2;
  w.applied = true;
  w.failures = {Status(), kLost};
  Driver d(w);
  ASSERT_TRUE(d.take_over().ok());
  EXPECT_TRUE(d.append({row(1), row(2), row(3), row(4)}).ok());
  EXPECT_EQ(w.rows, (std::vector<int64_t>{1, 2, 3, 4, 3, 4}));
}

TEST(TargetThread, LearnsHowLargeAWriteMayBe) {
  TargetWorld w;
  w.rows_max = 2;
  Driver d(w);
  ASSERT_TRUE(d.take_over().ok());
  EXPECT_TRUE(d.append({row(1), row(2), row(3), row(4)}).ok());
  w.writes = 0;
  EXPECT_TRUE(d.append({row(5), row(6), row(7), row(8)}).ok());
  EXPECT_EQ(w.writes, 2);
  EXPECT_EQ(w.rows.size(), 8u);
}

TEST(TargetThread, AnExceptionBecomesTheErrorOfTheOutput) {
  TargetWorld w;
  w.throws = true;
  Driver d(w);
  ASSERT_TRUE(d.take_over().ok());
  const Status s = d.append({row(1)});
  ASSERT_FALSE(s.ok());
  EXPECT_NE(s.error().detail.find("thrown"), std::string::npos);
}

TEST(TargetThread, WorksForTheSubjectThatCreatesIt) {
  sim::SimWorld cluster(1);
  const auto subject = service::FaultScope::make(cluster.add_node("n").start_shard(), "job j");
  TargetWorld w;
  std::optional<Driver> d;
  ASSERT_TRUE(subject->attempt([&] { d.emplace(w); }).ok());
  ASSERT_TRUE(d->take_over().ok());
  EXPECT_TRUE(d->append({row(1)}).ok());
  EXPECT_EQ(w.writes_for, subject);
}

TEST(TargetThread, ErrorsAreOneLineOfText) {
  TargetWorld w;
  w.failures = {Error(ErrorCode::invalid_config, "fake", "a\n\x1B[2J")};
  Driver d(w);
  ASSERT_TRUE(d.take_over().ok());
  EXPECT_EQ(d.append({row(1)}).error().detail, "a\\x0a\\x1b[2J");
}

TEST(TargetThread, EndsWhileItsTargetIsAway) {
  TargetThread thread("test", []() -> Result<std::unique_ptr<Target>> { return kLost; });
  thread.take_over({"job/0", 1}, [](const Result<LastRows>&) { ADD_FAILURE() << "nobody has answered"; });
  while (thread.problem().empty()) std::this_thread::yield();
  EXPECT_EQ(thread.problem(), "fake: lost");
}

}  // namespace
}  // namespace weir::processor
