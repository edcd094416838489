// The processor alone, without a log, threads or I/O: runs a script's job over the lines of files and tells what a
// million records cost.
//   weir_bench_job [-r ROUNDS] [-p PARTITIONS] SCRIPT.sql FILE.jsonl…     one file for each input of the job, or one
//   for all
// Line i goes to partition i mod PARTITIONS (6), as the loaders of the comparisons do it. For a profile:
//   perf record -g build/release/bench/weir_bench_job q.sql n.jsonl
#include <linux/perf_event.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>
#include <iterator>
#include <string>
#include <vector>

#include "base/wire/record_batch.h"
#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

constexpr size_t kBatchRecords = 1000;

/// The instructions of this thread in user mode; 0 if the kernel does not count them.
class InstructionCounter {
 public:
  InstructionCounter() {
    perf_event_attr a;
    std::memset(&a, 0, sizeof a);
    a.size = sizeof a, a.type = PERF_TYPE_HARDWARE, a.config = PERF_COUNT_HW_INSTRUCTIONS;
    a.exclude_kernel = 1, a.exclude_hv = 1;
    fd_ = static_cast<int>(syscall(SYS_perf_event_open, &a, 0, -1, -1, 0));
  }
  ~InstructionCounter() {
    if (fd_ >= 0) close(fd_);
  }
  InstructionCounter(const InstructionCounter&) = delete;
  uint64_t read() const {
    uint64_t n = 0;
    return fd_ >= 0 && ::read(fd_, &n, sizeof n) == sizeof n ? n : 0;
  }

 private:
  int fd_ = -1;
};

double cpu_seconds() {
  rusage u;
  getrusage(RUSAGE_SELF, &u);
  auto seconds = [](const timeval& t) { return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6; };
  return seconds(u.ru_utime) + seconds(u.ru_stime);
}

/// The batches of each partition, in order.
std::vector<std::vector<Buffer>> read_batches(const char* file, size_t partitions, size_t& records) {
  std::ifstream in(file);
  if (!in) throw std::runtime_error(std::string("cannot read ") + file);
  std::vector<std::vector<Buffer>> out(partitions);
  std::vector<std::vector<std::string>> pending(partitions);
  std::vector<Offset> next(partitions);
  auto flush = [&](size_t p) {
    if (pending[p].empty()) return;
    wire::RecordBatchBuilder b({.compression = wire::Compression::none, .base_offset = next[p]});
    for (const std::string& line : pending[p]) b.append(0, std::nullopt, as_bytes(line));
    out[p].push_back(b.build());
    next[p] += static_cast<Offset>(pending[p].size());
    pending[p].clear();
  };
  size_t i = 0;
  for (std::string line; std::getline(in, line); ++i) {
    pending[i % partitions].push_back(line);
    if (pending[i % partitions].size() == kBatchRecords) flush(i % partitions);
  }
  for (size_t p = 0; p < partitions; ++p) flush(p);
  records += i;
  return out;
}

void run(const std::string& script, const std::vector<const char*>& files, size_t partitions, int rounds) {
  auto compiled = compile(script);
  if (!compiled) throw std::runtime_error(compiled.error().message());
  auto job = std::make_shared<const CompiledJob>(std::move(*compiled));
  std::vector<std::vector<std::vector<Buffer>>> inputs;
  size_t records = 0;
  for (size_t i = 0; i < job->inputs.size(); ++i)
    inputs.push_back(read_batches(files[std::min(i, files.size() - 1)], partitions, records));
  InstructionCounter counter;
  for (int round = 0; round < rounds; ++round) {
    const double cpu = cpu_seconds();
    const uint64_t instructions = counter.read();
    JobCore core(job);
    size_t rows = 0, bytes = 0;
    int64_t state_bytes = 0;
    auto take = [&](Status s) {
      for (;; s = core.resume()) {
        if (!s) throw std::runtime_error(s.error().message());
        for (const OutputRow& row : core.take_output()) ++rows, bytes += row.value.size();
        if (!core.busy()) return;
      }
    };
    for (size_t i = 0; i < inputs.size(); ++i)
      core.set_partitions(static_cast<int>(i), std::vector<PartitionProgress>(partitions));
    for (size_t b = 0, more = 1; more; ++b) {
      more = 0;
      for (size_t i = 0; i < inputs.size(); ++i) {
        for (size_t p = 0; p < partitions; ++p) {
          if (b >= inputs[i][p].size()) continue;
          take(core.add_batches(static_cast<int>(i), static_cast<PartitionId>(p), inputs[i][p][b]));
          more = 1;
        }
      }
      if (b % 16 == 0) state_bytes = std::max(state_bytes, core.stats().state_bytes);
    }
    for (size_t i = 0; i < inputs.size(); ++i)
      for (size_t p = 0; p < partitions; ++p)
        take(core.end_partition(static_cast<int>(i), static_cast<PartitionId>(p)));
    const double million = static_cast<double>(records) / 1e6;
    std::printf(
        "%.3f CPU s and %.0f M instructions per million records; %zu records, %zu rows of %zu bytes, state %.1f MiB\n",
        (cpu_seconds() - cpu) / million, static_cast<double>(counter.read() - instructions) / 1e6 / million, records,
        rows, bytes, static_cast<double>(state_bytes) / (1 << 20));
    std::fflush(stdout);
  }
}

}  // namespace
}  // namespace weir::processor

int main(int argc, char** argv) {
  int rounds = 3;
  size_t partitions = 6;
  for (int option; (option = getopt(argc, argv, "r:p:")) != -1;) {
    if (option == 'r') rounds = std::atoi(optarg);
    if (option == 'p') partitions = static_cast<size_t>(std::max(1, std::atoi(optarg)));
    if (option == '?') return 2;
  }
  if (argc - optind < 2) {
    std::fprintf(stderr, "weir_bench_job [-r ROUNDS] [-p PARTITIONS] SCRIPT.sql FILE.jsonl…\n");
    return 2;
  }
  std::ifstream script(argv[optind]);
  try {
    weir::processor::run({std::istreambuf_iterator<char>(script), {}}, {argv + optind + 1, argv + argc}, partitions,
                         rounds);
  } catch (const std::exception& e) {
    std::fprintf(stderr, "weir_bench_job: %s\n", e.what());
    return 1;
  }
}
