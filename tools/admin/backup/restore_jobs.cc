// The part of a restore's plan that is about jobs.
#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/printable.h"
#include "base/util/check.h"
#include "tools/admin/backup/restore_plan.h"
#include "tools/admin/manage/quantities.h"

namespace weir::backup {
namespace {

using TopicUse = service::JobFacts::Use;

/// A job continues at its offsets if it reads the topic by itself, and has not read another of that name since.
void plan_present_job(const service::JobFacts& job, const RestoreOptions& options, RestorePlan& plan) {
  std::vector<std::string> repeated;
  int64_t ahead = 0;
  for (const auto& [name, topic] : plan.catalog.topics) {
    const auto rename = std::ranges::find(options.renames, name, &Renames::value_type::second);
    const Uuid& id = plan.manifest.partitions.at({name, 0}).topic_id;
    const TopicUse use = job.use_of(rename == options.renames.end() ? name : rename->first, id);
    const bool has_read_name = job.reached.contains({name, 0});
    if (!topic.id.is_zero() && use == TopicUse::by_itself && has_read_name) {
      for (PartitionId p = 0; p < topic.partitions && job.reached.contains({name, p}); ++p) {
        const TopicPartition tp{name, p};
        plan.reached[tp] = std::max(plan.reached[tp], job.reached.at(tp));
        ahead += std::max<Offset>(0, job.reached.at(tp) - plan.manifest.partitions.at(tp).end);
      }
      continue;
    }
    // A job that starts while its topic is missing reports no offsets, but continues at those of its checkpoint.
    if (!topic.id.is_zero() && use == TopicUse::by_itself && job.reached.empty() && !plan.finishing) {
      plan.review.object(
          fmt::format("Job {} has not reported how far it had read {}. If that was beyond the backup's end, it would "
                      "skip new records. Drop the job first, or use --rename OLD=NEW.",
                      job.name, name),
          copy::accept_option(kMissingRecords));
    }
    // Under a new name, only a job that has read the original would repeat records.
    const bool repeats = topic.id.is_zero() ? use != TopicUse::none && (has_read_name || job.has_pattern_for(name))
                                            : has_read_name || use == TopicUse::among_several;
    if (repeats && !plan.begun.contains(name)) repeated.push_back(name);
  }
  if (!repeated.empty())
    plan.review.object(
        fmt::format("Job {} would read {} from the beginning, and so process records again. Drop the job first, or use "
                    "--rename OLD=NEW with a name that it does not read.",
                    job.name, some_names(repeated)),
        copy::accept_option(kRepeatedRecords));
  if (ahead > 0)
    plan.review.warnings.push_back(fmt::format(
        "job {} has seen {} that the restore does not bring back. It keeps its results, and new records get "
        "higher offsets",
        job.name, manage::count_text(ahead, "offset")));
}

void plan_saved_jobs(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan) {
  CHECK(options.is_whole() || facts.saved_jobs.empty(), "a restore of some topics brings no jobs");
  std::set<Uuid> restored;
  for (const auto& [tp, saved] : plan.manifest.partitions) restored.insert(saved.topic_id);
  std::vector<std::string> changed, skipped, taken;
  for (const service::JobFacts& job : facts.saved_jobs) {
    const auto here = std::ranges::find(facts.jobs, job.name, &service::JobFacts::name);
    const bool exists = job.kind == "job" && here != facts.jobs.end();
    // A job without a checkpoint gets a new id when it is restored.
    if (exists && (here->id == job.id || (plan.finishing && !job.has_checkpoint))) continue;
    std::vector<std::string>* list = exists ? &taken : nullptr;
    for (const auto& [id, how] : plan.altered) {
      if (exists || how != service::Altered::by_choice || job.use_of("", id) == TopicUse::none) continue;
      const bool is_changed = restored.contains(id) && (options.until || !options.renames.empty());
      if (list != &changed) list = is_changed ? &changed : &skipped;
    }
    if (!list) continue;
    list->push_back(job.kind + " " + job.name);
    plan.left_out.emplace(job.kind, job.name);
  }
  const std::string accept = copy::accept_option(kMissingJobs);
  if (!changed.empty())
    plan.review.object(fmt::format("These are left out, because --until or --rename changes their topics: {}. Start "
                                   "their scripts as new jobs afterwards, or restore an older --backup as it is.",
                                   some_names(changed)),
                       accept);
  if (!taken.empty())
    plan.review.object(
        fmt::format("These are left out, because the cluster has other jobs of the same names: {}.", some_names(taken)),
        accept);
  if (!skipped.empty())
    plan.review.warnings.push_back("these are left out, because they use a topic that is left out: " +
                                   some_names(skipped));
}

}  // namespace

void plan_restored_jobs(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan) {
  if (facts.hides_jobs)
    plan.review.warnings.emplace_back(
        "you may not read the cluster's jobs. A job that reads these topics may repeat records, or skip new ones");
  for (const service::JobFacts& job : facts.jobs)
    if (!plan.finishing && job.has_checkpoint) plan_present_job(job, options, plan);
  plan_saved_jobs(facts, options, plan);
}

}  // namespace weir::backup
