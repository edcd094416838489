#include "processor/sinks/files/file_source.h"

#include <gmock/gmock.h>
#include <sys/stat.h>
#include <zlib.h>

#include <filesystem>
#include <fstream>

#include "processor/plan/journaled_steps.h"
#include "processor/sinks/files/file_lookup.h"
#include "tests/processor/job/job_world.h"

namespace weir::processor {
namespace {

using testing::HasSubstr;

class FilesToRead : public testing::Test {
 protected:
  FilesToRead() {
    dir = std::filesystem::canonical(::mkdtemp(dir.data()));
    ::chmod(dir.c_str(), 0755);
  }
  ~FilesToRead() override {
    std::filesystem::remove_all(dir);
    ::umask(umask_before);
  }

  void save(const std::string& name, const std::string& bytes) const {
    const std::filesystem::path path = dir + "/" + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << bytes;
  }
  std::string table(const std::string& path, const std::string& options = "") const {
    return "CREATE TABLE t " + columns + " WITH ('connector'='filesystem', 'format'='csv', 'path'='" + dir + "/" +
           path + "'" + options + ");";
  }
  /// The rows, or the error.
  std::string select(const std::string& path, const std::string& options = "") const {
    const auto job = std::make_shared<const CompiledJob>(*compile_any(table(path, options) + "SELECT * FROM t"));
    const auto survey = survey_files(job->inputs[0], nullptr, access, {});
    if (!survey) return survey.error().detail;
    JobCore core(job);
    core.set_partitions(0, {{}});
    if (survey->end == 0) return {};
    EXPECT_TRUE(core.add_batches(0, 0, *FileBatches(job->inputs[0].table, *survey, access, {}).read(0)).ok());
    std::string out;
    for (const OutputRow& row : core.take_output()) out += row.value;
    return out;
  }
  std::string rows_of(const std::string& bytes, const std::string& options = "") const {
    save("f", bytes);
    return select("f", options);
  }
  static std::string gzipped(std::string text) {
    std::string out(text.size() + 100, '\0');
    z_stream z{.next_in = reinterpret_cast<Bytef*>(text.data()),
               .avail_in = static_cast<uInt>(text.size()),
               .next_out = reinterpret_cast<Bytef*>(out.data()),
               .avail_out = static_cast<uInt>(out.size())};
    deflateInit2(&z, 1, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY);
    deflate(&z, Z_FINISH);
    deflateEnd(&z);
    return out.substr(0, z.total_out);
  }
  /// Without threads.
  JobRunnerOptions reading() const {
    JobRunnerOptions options;
    options.copier.copy = [this](const InputPlan& input, size_t) {
      return [=, this] { return survey_files(input, nullptr, access, {}); };
    };
    options.copier.read_files = [this](const Table& of, const TableCopy& survey) {
      return [batches = std::make_shared<FileBatches>(of, survey, access, std::stop_token())](Offset from) {
        return batches->read(from);
      };
    };
    return options;
  }

  std::string dir = "/tmp/weir-file-reads-XXXXXX", columns = "(n INT, s STRING)";
  const std::string json = ", 'format'='json'", two_rows = R"({"n":1,"s":"a"}{"n":null,"s":"b"})";
  const mode_t umask_before = ::umask(022);
  FileAccess access;
};

TEST_F(FilesToRead, GiveTheSameRowsHoweverTheyAreSaved) {
  std::string utf16 = "\xFF\xFE";
  for (const char c : std::string("1,a\r\n,b")) utf16 += {c, '\0'};
  for (const std::string& bytes :
       std::vector<std::string>{"1,a\n,b", "\xEF\xBB\xBFN,\"S\"\r\n1,a\r\n\r\n,b\r\n,\r\n", "sep=,\rn,s\r1,a\r,b\r",
                                utf16, gzipped(utf16), gzipped("1,a\n,") + gzipped("b\n")})
    EXPECT_EQ(rows_of(bytes), two_rows) << bytes;
  EXPECT_EQ(rows_of("Number,Text\n1,a\n,b", ", 'csv.header'='true'"), two_rows);
  EXPECT_EQ(rows_of("[\n {\n  \"n\": 1, \"s\": \"a\"\n },\n {\"s\": \"b\"}\n]", json), two_rows);
  EXPECT_EQ(rows_of("{\"n\":\n" + two_rows, json + ", 'json.ignore-parse-errors'='true'"), two_rows);
  EXPECT_EQ(rows_of(""), "");
  columns = "(a BOOLEAN, b BOOLEAN)";
  EXPECT_EQ(rows_of("t,0"), R"({"a":true,"b":false})");
  EXPECT_THAT(rows_of("t, wahr"), HasSubstr("not a valid BOOLEAN"));
  columns = "(at_time TIMESTAMP_LTZ(3))";
  EXPECT_EQ(rows_of("2024-01-02T03:04:05.000Z\n\n"), R"({"at_time":"2024-01-02 03:04:05Z"}{"at_time":null})");
}

TEST_F(FilesToRead, OrNameTheCauseTheFileAndTheLine) {
  EXPECT_THAT(rows_of("1,\"a\nb\"\nx,c"), HasSubstr(dir + "/f, line 3: field `n` is not a valid INT"));
  EXPECT_THAT(rows_of("1,a\n2,\xE9"), HasSubstr("line 2: field `s` is not UTF-8"));
  EXPECT_THAT(rows_of("1;a"), HasSubstr("'csv.field-delimiter' = ';'"));
  EXPECT_THAT(rows_of(R"(1,"\"a")"), HasSubstr("'csv.escape-character'"));
  EXPECT_THAT(rows_of("s,n\n1,2"), HasSubstr("order of the header"));
  EXPECT_THAT(rows_of(gzipped("1,a\n").substr(0, 18)), HasSubstr("cut short"));
  EXPECT_THAT(rows_of("[{},", json), HasSubstr("cut short"));
  EXPECT_THAT(rows_of("PK\x03\x04"), HasSubstr("spreadsheet"));
  EXPECT_THAT(select("none"), HasSubstr("No such file"));
}

TEST_F(FilesToRead, AHeaderIsSkippedOrRefusedButNeverARow) {
  const std::string lenient = ", 'csv.ignore-parse-errors'='true'", declared = ", 'csv.header'='true'";
  const std::string row = R"({"id":"1","name":"a"})";
  columns = "(id STRING, name STRING)";
  for (const std::string& options : {std::string(), lenient}) {
    EXPECT_EQ(rows_of("\uFEFF\"ID\",Name\n1,a\n\uFEFFid,name\n1,a", options), row + row);
    EXPECT_EQ(rows_of("Nr,Who\n1,a\nNr,Who\n1,a", options + declared), row + row);
    EXPECT_EQ(rows_of("Report,\nid,name\n1,a", options + declared), row);
    EXPECT_EQ(rows_of("id,full name\n1,a", options + declared), row);
    EXPECT_THAT(rows_of("id,full name\n1,a", options), HasSubstr("line 1: it looks like a header"));
    EXPECT_THAT(rows_of("Report,\n\nid,name\n1,a", options), HasSubstr("line 3: this looks like the header"));
    EXPECT_THAT(rows_of("\"id\";\"name\"\n1;a", options), HasSubstr("'csv.field-delimiter' = ';'"));
    for (const char* swapped : {"name,nr\na,1", "id,name\n1,a\nname,id\na,1", ",id,name\n0,1,a"})
      for (const std::string& header : {std::string(), declared})
        EXPECT_THAT(rows_of(swapped, options + header), HasSubstr("order of the header")) << swapped;
  }
  EXPECT_EQ(rows_of("id,name", ", 'csv.header'='false'"), R"({"id":"id","name":"name"})");
  columns = "(name STRING, n INT)";
  EXPECT_EQ(rows_of("name,5"), R"({"name":"name","n":5})");
  EXPECT_EQ(rows_of("a,N/A\nb,x", lenient), R"({"name":"a","n":null}{"name":"b","n":null})");
  EXPECT_THAT(rows_of("Who,Count\na,5", lenient), HasSubstr("looks like a header"));
  columns = "(word STRING)";
  EXPECT_EQ(rows_of("Word\n\nword"), R"({"word":""}{"word":"word"})");
  EXPECT_EQ(rows_of("word\na\nword\nWord", declared), R"({"word":"a"}{"word":"word"}{"word":"Word"})");
}

TEST_F(FilesToRead, AnOlderCheckpointKeepsItsCountOfRecords) {
  save("f", "n,s\n1,\"open\n2,b\n3,\"c\"\nn,s\n4,d\n");
  const CompiledJob job = *compile_any(table("f", ", 'csv.ignore-parse-errors'='true'") + "SELECT * FROM t");
  TableCopy survey = *survey_files(job.inputs[0], nullptr, access, {});
  const auto from = [&](Offset record) {
    return std::string(as_string(FileBatches(job.inputs[0].table, survey, access, {}).read(record)->bytes()));
  };
  EXPECT_EQ(survey.end, 4);
  EXPECT_THAT(from(1), HasSubstr("2,b"));
  survey.listing.pop_back();  // release 0.3.0 did not store its rules
  survey.end = 3;
  EXPECT_THAT(from(1), testing::AllOf(HasSubstr("n,s"), HasSubstr("4,d"), testing::Not(HasSubstr("2,b"))));
}

TEST_F(FilesToRead, FoldersGivePartitionsAndHideDrafts) {
  columns =
      "(d STRING, n INT, h INT, f STRING NOT NULL METADATA FROM 'file.name', `file.size` INT METADATA) PARTITIONED BY "
      "(d, h)";
  save("d=a%2Fb/h=10/p", "2");
  save("d=a%2Fb/h=9/q", "1\n");
  save("d=c/h=__HIVE_DEFAULT_PARTITION__/p", "3");
  for (const char* hidden : {"_SUCCESS", "_temporary/p", "d=c/.p.crc", "lost+found/p"}) save(hidden, "x");
  const std::string last = R"({"d":"c","n":3,"h":null,"f":"p","file.size":1})";
  EXPECT_EQ(select(""),
            R"({"d":"a/b","n":1,"h":9,"f":"q","file.size":2}{"d":"a/b","n":2,"h":10,"f":"p","file.size":1})" + last);
  save("notes", "x");
  EXPECT_THAT(select(""), HasSubstr("notes is in no folder `d=…`"));
  EXPECT_EQ(select("d=c"), last);
  EXPECT_EQ(select("", ", 'source.path.regex-pattern'='.*/d=c'"), last);
  EXPECT_THAT(select("", ", 'source.path.regex-pattern'='p'"), HasSubstr("matches no file"));
  columns = "(k INT) PARTITIONED BY (k)";
  save("k=1/p", "\n");
  EXPECT_EQ(select("k=1"), R"({"k":1})");
}

TEST_F(FilesToRead, APartitionIsNeverHidden) {
  columns = "(n INT, `.a` STRING, _b STRING) PARTITIONED BY (`.a`, _b)";
  save(".a=1/_b=x.jsonl.written/p", "1");
  save(".a=1/._b=renamed/p", "2");
  EXPECT_EQ(select(""), R"({"n":1,".a":"1","_b":"x.jsonl.written"})");
}

TEST_F(FilesToRead, ATableFindsItsOwnLinesInASharedFolder) {
  save("t.jsonl", two_rows);
  save("t.jsonl.written", "x");
  save("u.jsonl", "{}");
  save("u.jsonl.written", "x");
  EXPECT_EQ(select("", json), two_rows);
}

TEST_F(FilesToRead, ThoseOfTheNodeAreClosed) {
  for (const char* name :
       {"log/meta.properties", "log/t/f", "secrets/f", "settings", ".keys/f", "node.pem", "mine", "open/f"})
    save(name, "1,a\n,b");
  std::filesystem::permissions(dir + "/mine", std::filesystem::perms::owner_all);
  std::filesystem::create_symlink(dir + "/secrets/f", dir + "/open/link");
  save("elsewhere", "1,a");
  std::filesystem::create_symlink(dir + "/elsewhere", dir + "/secrets/linked");
  std::filesystem::create_hard_link(dir + "/secrets/f", dir + "/twin");
  std::filesystem::create_hard_link(dir + "/settings", dir + "/other_twin");
  PrivateFiles settings;
  settings.add(dir + "/settings");
  access = {.secrets_dir = dir + "/secrets", .private_files = &settings};
  for (const char* name : {".keys/f", "node.pem", "mine"}) EXPECT_THAT(select(name), HasSubstr("weir.sinks.dirs"));
  access.sink_dirs = {dir};
  for (const char* name : {".keys/f", "mine"}) EXPECT_EQ(select(name), two_rows);
  for (const char* name : {"log/t/f", "secrets", "secrets/none", "settings", "open", "elsewhere", "twin", "other_twin"})
    EXPECT_THAT(select(name), HasSubstr("closed to SQL")) << name;
  access.sink_dirs = {dir + "/open", "s3://lake/raw"};
  EXPECT_THAT(select("open/../mine"), HasSubstr("outside the folders"));
  for (const char* url : {"s3://lake/raw", "s3://lake/raw/a"}) EXPECT_TRUE(access.check_s3(url).ok());
  for (const char* url : {"s3://lake", "s3://lake/rawer", "s3://lake/raw/../a"})
    EXPECT_FALSE(access.check_s3(url).ok());
}

TEST_F(FilesToRead, ErrorsTellNothingThatOtherUsersCannotSee) {
  for (const char* name : {"home/sub/marker", "unlisted/marker", "open/marker", "public"}) save(name, "1,a\n,b");
  ::chmod((dir + "/home").c_str(), 0700);
  ::chmod((dir + "/unlisted").c_str(), 0711);
  ::chmod((dir + "/open/marker").c_str(), 0600);
  for (const char* name : {"home/sub/marker", "home/absent", "home/sub/../../public", "home/absent/../../public"})
    EXPECT_THAT(select(name), HasSubstr("not every user of the machine may enter " + dir + "/home;")) << name;
  const std::string pattern = ", 'source.path.regex-pattern'='none'";
  for (const char* name : {"home", "unlisted", "open", ""}) {
    EXPECT_THAT(select(name, pattern), HasSubstr("cannot be read")) << name;
    EXPECT_THAT(select(name, pattern), testing::Not(HasSubstr("marker"))) << name;
  }
  EXPECT_THAT(select("public", pattern), HasSubstr("such as " + dir + "/public"));
  EXPECT_EQ(select("unlisted/marker"), two_rows);
  access.sink_dirs = {dir + "/home"};
  EXPECT_EQ(select("home"), two_rows);
}

TEST_F(FilesToRead, NoRowIsLateLostOrDoubledWhateverTheHosts) {
  columns = "(ts BIGINT, s STRING, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et)";
  for (int file = 0; file < 4; ++file) {
    std::string text;
    for (int n = 0; n < 2000; ++n) text += std::to_string(file / 2 * 2000 + n) + "," + std::string(500, 'x') + "\n";
    save("in/" + std::to_string(file), text);
  }
  World w;
  w.compiled = compile_job(table("in") +
                           "CREATE TABLE o (n BIGINT) WITH ('connector'='kafka', 'topic'='out', 'format'='json');"
                           "INSERT INTO o SELECT COUNT(*) FROM t GROUP BY TUMBLE(et, INTERVAL '1' SECOND)");
  JobRunnerOptions options = reading();
  options.copier.read_files = [all = options.copier.read_files](const Table& of, const TableCopy& survey) {
    return [feed = all(of, survey), batches = 0](Offset from) mutable {
      return batches++ == 0 ? feed(from) : std::nullopt;
    };
  };
  const auto run_host = [&] {  // for one batch and a checkpoint
    w.start(options);
    for (int n = 0; n < 5; ++n) w.runtime.advance(std::chrono::milliseconds(2));
    w.host->runner->savepoint([](const Status&) {});
    w.runtime.settle();
  };
  run_host();
  save("in/00", "0,new\n");
  run_host();
  run_host();
  EXPECT_EQ(w.rows().size(), 2U) << "windows close before the end";
  std::filesystem::rename(dir + "/in/3", dir + "/kept");
  save("in/3", std::string(std::filesystem::file_size(dir + "/kept"), '\n'));
  run_host();
  EXPECT_THAT(w.info().failure, HasSubstr("in/3 has changed"));
  std::filesystem::rename(dir + "/kept", dir + "/in/3");
  run_host();
  EXPECT_EQ(w.info().state, JobState::finished);
  EXPECT_EQ(w.rows(), std::vector<std::string>(4, R"({"n":2000})"));
}

TEST_F(FilesToRead, ALookupTableHasALimit) {
  save("f", "1,a\n2,b\n01,c\n");
  const CompiledJob job = *compile_any(
      table("f") + "SELECT s FROM (VALUES (1)) v(k) JOIN t FOR SYSTEM_TIME AS OF PROCTIME() ON n = k");
  const auto matches = [&](size_t bytes_max) {
    std::string out;
    const Status found = make_file_lookup(*looked_up_tables(job)[0], access, bytes_max, {})
                             ->look_up({"n"}, std::vector<std::string>{R"({"n":1})"},
                                       [&](size_t, std::string_view row) {
                                         out += row;
                                         return Status();
                                       });
    return found ? out : found.error().detail;
  };
  EXPECT_EQ(matches(1000), "1,a01,c");
  EXPECT_THAT(matches(200), HasSubstr("weir.job.state.bytes.max"));
}

TEST(EarliestTimes, StayFewAndEarlyEnough) {
  EarliestTimes times;
  for (Offset record = 0; record < 100'000'000; record += 9'999) times.add(record, record);
  EXPECT_LE(times.of_runs.size(), 16'384U);
  for (Offset record = 0; record < 100'000'000; record += 9'999)
    ASSERT_EQ(times.of_runs.at(static_cast<size_t>(record / times.run_records)), record);
}

}  // namespace
}  // namespace weir::processor
