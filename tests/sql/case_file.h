#pragma once
#include <istream>
#include <map>
#include <string>
#include <vector>

/// The *.test files of README.md.
namespace weir::processor {

using Lines = std::vector<std::string>;

struct Query {
  std::string name, script;
  std::map<std::string, Lines> rows;  // by output topic, sorted
  std::string error;                  // not empty: the job fails in Flink
};

struct CaseFile {
  std::map<std::string, std::vector<Lines>> input;  // by topic: the records of each partition
  std::string tables;
  std::vector<Query> queries;
  std::string head;  // everything before the first query
};

CaseFile parse_case_file(std::istream& in);
std::string case_file_text(const CaseFile& file);

/// How the rows differ from the expected ones, in whatever order; empty if they do not.
std::string row_difference(const Lines& rows, const Lines& expected);

}  // namespace weir::processor
