#include "processor/functions/user_function.h"

#include <elf.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>

#include "processor/job/core/job_core.h"
#include "processor/job/core/side_records.h"
#include "processor/sql/binders/binder.h"
#include "processor/sql/syntax/parser.h"
#include "tests/source_path.h"

namespace weir::processor {
namespace {

const std::string kModules = source_path("tests/processor/functions/modules");

/// A job that calls one function for the text of each record.
class UserFunctions : public ::testing::Test {
 protected:
  UserFunctions() { allow({kModules, {std::chrono::minutes(2)}}); }
  ~UserFunctions() override { allow({}); }
  static void allow(UserFunctionHost host) { set_user_function_host(std::move(host)); }

  static std::string script(const std::string& program, const std::string& type, const std::string& options = "") {
    return "CREATE FUNCTION f RETURNS " + type + " AS '" + program + "' LANGUAGE PYTHON;" +
           "CREATE TABLE t (x STRING) WITH ('connector'='kafka','topic'='t','format'='json'" + options + ");" +
           "CREATE TABLE o (y " + type + ") WITH ('connector'='kafka','topic'='o','format'='json');" +
           "INSERT INTO o SELECT F(x) FROM t;";
  }
  /// The rows, and at the end the error, if there is one.
  static std::vector<std::string> run(const std::string& script, const std::vector<std::string>& texts) {
    auto job = compile(script);
    if (!job) return {job.error().detail};
    JobCore core(std::make_shared<const CompiledJob>(std::move(*job)));
    core.set_partitions(0, {PartitionProgress{}});
    std::vector<JobCore::Record> records;
    for (const std::string& t : texts) records.push_back({static_cast<Offset>(records.size()), t});
    Status added = core.add_records(0, 0, records);
    std::vector<std::string> out;
    for (const OutputRow& r : core.take_output()) out.push_back(std::to_string(r.output) + " " + r.value);
    if (!added) out.push_back((core.broken_record() ? "record: " : "job: ") + added.error().detail);
    return out;
  }
  static std::string failure(const std::string& function) {
    return run(script("faulty." + function, "STRING"), {R"({"x":"a"})"}).back();
  }
  using Rows = std::vector<std::string>;
};

TEST_F(UserFunctions, GetValuesAndGiveThem) {
  EXPECT_EQ(run(script("faulty.shout", "STRING"), {R"({"x":"a\n\"ü"})", R"({"x":null})"}),
            (Rows{R"(0 {"y":"A\n\"Ü"})", R"(0 {"y":"nothing"})"}));
  EXPECT_EQ(run(script("faulty.strict", "INT"), {R"({"x":"12"})"}), Rows{R"(0 {"y":12})"});
  EXPECT_EQ(run(script("faulty.strict", "DOUBLE"), {R"({"x":"12"})"}), Rows{R"(0 {"y":12.0})"});
  EXPECT_EQ(run(script("faulty.infinite", "DOUBLE"), {R"({"x":"+"})", R"({"x":"?"})"}),
            (Rows{R"(0 {"y":"Infinity"})", R"(0 {"y":"NaN"})"}));
  EXPECT_EQ(run(script("faulty.strict", "STRING"), {R"({"x":"12"})"}),
            Rows{"record: t/0/0: function `faulty.strict` gave 12, which is not a valid STRING"});
  EXPECT_EQ(run(script("faulty.strict", "TINYINT"), {R"({"x":"128"})"}),
            Rows{"record: t/0/0: function `faulty.strict` gave 128, which is not a valid TINYINT"});
}

TEST_F(UserFunctions, GetAndGiveLists) {
  const std::string numbers = script("faulty.numbers", "ARRAY<DOUBLE>");
  EXPECT_EQ(run(numbers, {R"({"x":"1,2.5,,-inf"})", R"({"x":""})"}),
            (Rows{R"(0 {"y":[1.0,2.5,null,"-Infinity"]})", R"(0 {"y":[null]})"}));
  EXPECT_EQ(run(script("faulty.numbers", "ARRAY<INT>"), {R"({"x":"1.5"})"}),
            Rows{"record: t/0/0: function `faulty.numbers` gave [1.5], which is not a valid ARRAY<INT>"});
  std::string twice = numbers;
  twice.replace(twice.find("SELECT F(x)"), 11, "SELECT F(F(x))");
  EXPECT_EQ(run(twice, {R"({"x":"1,2"})"}), Rows{R"(0 {"y":[1.0,2.0]})"});
  twice.replace(twice.find("y ARRAY<DOUBLE>"), 15, "y DOUBLE");
  twice.replace(twice.find("SELECT F(F(x))"), 14, "SELECT F(x)[2]");
  EXPECT_EQ(run(twice, {R"({"x":"1,2"})"}), Rows{R"(0 {"y":2.0})"});
}

TEST_F(UserFunctions, TakeManyRowsAtATime) {
  std::vector<std::string> in, out;
  for (int i = 0; i < 5000; ++i) {
    in.push_back("{\"x\":\"" + std::to_string(i) + "\"}");
    out.push_back("0 {\"y\":" + std::to_string(i) + "}");
  }
  EXPECT_EQ(run(script("faulty.strict", "BIGINT"), in), out);
}

TEST_F(UserFunctions, AnExceptionConcernsItsRecord) {
  const std::vector<std::string> in = {R"({"x":"1"})", R"({"x":"one"})", R"({"x":"2"})"};
  const std::string why = "function `faulty.strict`: ValueError: invalid literal for int() with base 10: 'one'";
  EXPECT_EQ(run(script("faulty.strict", "INT"), in), Rows{"record: t/0/1: " + why});
  EXPECT_EQ(run(script("faulty.strict", "INT", ",'errors.deadletterqueue.topic.name'='bad'"), in),
            (Rows{R"(0 {"y":1})", R"(0 {"y":2})", R"(1 {"x":"one"})"}));
}

TEST_F(UserFunctions, WhateverAProgramDoesIsAnErrorOfTheJob) {
  EXPECT_EQ(failure("crash"), "job: function `faulty.crash` was killed by a signal: Aborted");
  EXPECT_EQ(failure("leave"), "job: function `faulty.leave` ended with status 3");
  EXPECT_TRUE(failure("scribble").starts_with("job: function `faulty.scribble` ")) << failure("scribble");
  allow({kModules, {std::chrono::minutes(2), int64_t{512} << 20}});
  EXPECT_EQ(failure("eat_memory"), "job: function `faulty.eat_memory`: MemoryError");
  allow({kModules, {std::chrono::milliseconds(1500)}});
  EXPECT_EQ(failure("hang"), "job: function `faulty.hang` did not answer within 1500 ms");
}

TEST_F(UserFunctions, AHangCanBeInterrupted) {
  auto hanging = std::async(std::launch::async, [] { return failure("hang"); });
  while (hanging.wait_for(std::chrono::milliseconds(10)) != std::future_status::ready) interrupt_child_processes();
  EXPECT_EQ(hanging.get(), "job: function `faulty.hang` was interrupted");
}

/// A topic for unreadable records must not get all of them when the program is at fault.
TEST_F(UserFunctions, AProgramThatEndsSetsNoRecordsAside) {
  EXPECT_EQ(run(script("faulty.leave", "INT", ",'errors.deadletterqueue.topic.name'='bad'"), {R"({"x":"1"})"}),
            Rows{"job: function `faulty.leave` ended with status 3"});
}

TEST_F(UserFunctions, ComeOnlyFromTheOperatorsDirectory) {
  EXPECT_NE(run(script("os.system", "INT"), {R"({"x":"true"})"}).back().find("No such file"), std::string::npos);
  EXPECT_EQ(run(script("faulty.os", "INT"), {R"({"x":"1"})"}),
            Rows{"job: function `faulty.os`: LookupError: faulty.py defines no function os"});
  EXPECT_EQ(run(script("../faulty.strict", "INT"), {}).back(),
            "1:249: '../faulty.strict' does not name a function; write 'module.function'");
  allow({});
  EXPECT_EQ(failure("shout"),
            "job: function `faulty.shout` cannot run here: jobs may call functions where the operator has set "
            "weir.functions.dir");
}

TEST_F(UserFunctions, TheExamplesWork) {
  allow({source_path("examples/functions"), {std::chrono::minutes(2)}});
  const std::string tables =
      "CREATE FUNCTION distance RETURNS DOUBLE AS 'geo.distance' LANGUAGE PYTHON;"
      "CREATE TEMPORARY FUNCTION IF NOT EXISTS cell AS 'geo.cell' LANGUAGE PYTHON;"
      "CREATE TABLE t (lat DOUBLE, lon DOUBLE) WITH ('connector'='kafka','topic'='t','format'='json');"
      "CREATE TABLE o (km BIGINT, cell STRING) WITH ('connector'='kafka','topic'='o','format'='json');";
  EXPECT_EQ(
      run(tables + "INSERT INTO o SELECT CAST(distance(lat, lon, 52.52, 13.405) AS BIGINT), cell(lat, lon, 10) FROM t;",
          {R"({"lat":48.137,"lon":11.575})"}),
      Rows{R"(0 {"km":504,"cell":"4/1"})"});
}

TEST_F(UserFunctions, GetAllValuesOfAWindow) {
  allow({source_path("examples/functions"), {std::chrono::minutes(2)}});
  const std::string sql =
      "CREATE FUNCTION trend RETURNS DOUBLE AS 'stats.trend' LANGUAGE PYTHON;"
      "CREATE TABLE t (ts BIGINT, v INT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et)"
      " WITH ('connector'='kafka','topic'='t','format'='json');"
      "CREATE TABLE o (n BIGINT, slope DOUBLE) WITH ('connector'='kafka','topic'='o','format'='json');"
      "INSERT INTO o SELECT COUNT(*), trend(JSON_ARRAYAGG(v)) FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), "
      "INTERVAL '1' SECOND)) GROUP BY window_start, window_end;";
  EXPECT_EQ(run(sql, {R"({"ts":1,"v":3})", R"({"ts":2,"v":5})", R"({"ts":3,"v":7})", R"({"ts":5000,"v":0})"}),
            Rows{R"(0 {"n":3,"slope":2.0})"});
}

TEST_F(UserFunctions, MayBeInASharedLibrary) {
  const std::string directory = ::testing::TempDir() + "functions." + std::to_string(::getpid());
  std::filesystem::create_directory(directory);
  const std::string source = source_path("examples/functions/text.cc");
  ASSERT_EQ(std::system(("c++ -std=c++17 -shared -fPIC -o " + directory + "/text.so " + source).c_str()), 0);
  allow({directory, {std::chrono::minutes(2)}});
  auto call = [](const std::string& function, const std::string& type, const std::string& arguments) {
    std::string sql = script(function, type);
    sql.replace(sql.find("F(x)"), 4, "F(" + arguments + ")");
    sql.replace(sql.find("LANGUAGE PYTHON"), 15, "LANGUAGE C");
    return run(sql, {R"({"x":"kitten"})"}).back();
  };
  EXPECT_EQ(call("text.distance", "INT", "x, 'sitting'"), R"(0 {"y":3})");
  EXPECT_EQ(call("text.distance", "INT", "x, NULL"), R"(0 {"y":null})");
  EXPECT_EQ(call("text.backwards", "STRING", "x"), R"(0 {"y":"nettik"})");
  EXPECT_EQ(call("text.distance", "INT", "x, 1.5"),
            "record: t/0/0: function `text.distance`: RuntimeError: distance takes two texts");
  EXPECT_EQ(call("text.system", "INT", "x"),
            "job: function `text.system`: LookupError: text.so exports no function weir_function_system");
  std::fstream(directory + "/text.so").seekp(offsetof(Elf64_Ehdr, e_machine)).put(EM_S390);
  EXPECT_NE(call("text.backwards", "STRING", "x").find("text.so is for another processor"), std::string::npos);
  std::filesystem::remove_all(directory);
}

TEST_F(UserFunctions, AreDeclaredAsInFlink) {
  auto error = [](const std::string& statements) {
    auto job = compile(statements +
                       "CREATE TABLE t (x STRING, b BYTES) WITH ('connector'='kafka','topic'='t','format'='json');"
                       "CREATE TABLE o (x STRING) WITH ('connector'='kafka','topic'='o','format'='json');"
                       "INSERT INTO o SELECT f(x) FROM t;");
    return job ? "no error" : job.error().detail.substr(job.error().detail.find(": ") + 2);
  };
  EXPECT_EQ(error("CREATE FUNCTION f AS 'a.b' LANGUAGE PYTHON;"), "no error");
  EXPECT_EQ(error("CREATE TEMPORARY SYSTEM FUNCTION f AS 'a.b' LANGUAGE PYTHON;"), "no error");
  for (const char* in_java : {"CREATE FUNCTION f AS 'a.b' LANGUAGE JAVA;", "CREATE FUNCTION f AS 'a.b';"})
    EXPECT_TRUE(error(in_java).starts_with("`f` is a function in Java, which Weir cannot run; write it in Python"));
  EXPECT_EQ(error("CREATE FUNCTION f RETURNS DATE AS 'a.b' LANGUAGE PYTHON;"),
            "a function RETURNS a STRING, BOOLEAN, integer, FLOAT or DOUBLE, or an ARRAY of these, not DATE");
  EXPECT_NE(error("").find("unknown function `F`"), std::string::npos);
}

TEST_F(UserFunctions, AreFoundInAScript) {
  EXPECT_TRUE(declares_functions(script("faulty.strict", "INT")));
  EXPECT_TRUE(declares_functions("SET 'a' = 'b'; create temporary system function f AS 'a.b' LANGUAGE C;"));
  EXPECT_FALSE(
      declares_functions("CREATE TABLE t (x STRING); -- CREATE FUNCTION f\nSELECT 'CREATE FUNCTION f' FROM t;"));
  EXPECT_FALSE(declares_functions("CREATE TEMPORARY"));
}

}  // namespace
}  // namespace weir::processor
