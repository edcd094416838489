#pragma once
#include <map>

#include "tools/cli/job_client.h"
#include "tools/client/consumer.h"

namespace weir::cli {

/// The scripts of a cluster's jobs, by name.
class JobTopic {
 public:
  explicit JobTopic(client::Client& client) : jobs_(client) {}
  Status open(bool) {
    TRY_ASSIGN(const JobListing all, jobs_.list(true));
    for (const JobDetails& job : all.jobs)
      if (job.script) definitions_[job.name].sql = stored_text(*job.script);
    return {};
  }
  const auto& definitions() const { return definitions_; }

 private:
  JobClient jobs_;
  std::map<std::string, processor::host::JobDefinition> definitions_;
};

}  // namespace weir::cli
