#include "tools/admin/manage/topic_usage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/own_topics.h"
#include "base/text/json_fields.h"
#include "tools/admin/client/route_call.h"
#include "tools/admin/manage/errors.h"

namespace weir::manage {
namespace {

/// The fields of GET /v1/job-details that name topics.
struct JobTopics {
  struct Topic {
    std::string topic;
    std::optional<int64_t> lag;
    void fields(JsonFields& v) const { v.field("topic", topic).field("lag", lag); }
  };
  struct State {
    std::string state;
    std::vector<Topic> inputs, outputs;
    void fields(JsonFields& v) const { v.field("state", state).field("inputs", inputs).field("outputs", outputs); }
  };
  struct Job {
    std::string name;
    State status;
    void fields(JsonFields& v) const { v.field("name", name).field("status", status); }
  };
  std::vector<Job> jobs;
  void fields(JsonFields& v) const { v.field("jobs", jobs); }
};

Result<JobTopics> topics_of_jobs(Survey& survey) {
  if (!survey.client().options().connection.has_identity()) {
    const auto leader = survey.client().leader({kJobsTopic, 0});
    if (leader.code() == ErrorCode::unknown_topic_or_partition) return JobTopics();  // no job was ever started
    if (!leader && !auth::is_denial(leader.code())) return leader.error();
    if (leader) TRY(survey.node(*leader));
  }
  client::ClientOptions options = survey.client().options();
  options.retry_ms = options.time_for(1'000);
  client::Client impatient(std::move(options));
  const auto body = client::call_route(impatient, kJobsTopic, {"GET", "/v1/job-details", "scripts=false"});
  if (body.code() == ErrorCode::unsupported_version && impatient.options().connection.has_identity())
    return JobTopics();  // this is Kafka
  if (!body) return body.error();
  return JsonFields::parse<JobTopics>(*body);
}

std::vector<TopicUsage::Job> jobs_using(const JobTopics& listing, const std::string& topic) {
  std::vector<TopicUsage::Job> out;
  for (const JobTopics::Job& job : listing.jobs) {
    TopicUsage::Job use{job.name, job.status.state};
    for (const JobTopics::Topic& input : job.status.inputs) {
      if (input.topic != topic) continue;
      use.reads = true;
      if (input.lag) use.lag = use.lag.value_or(0) + *input.lag;
    }
    use.writes = std::ranges::count(job.status.outputs, topic, &JobTopics::Topic::topic) > 0;
    if (use.reads || use.writes) out.push_back(std::move(use));
  }
  return out;
}

}  // namespace

std::string TopicUsage::users_text() const {
  std::vector<std::string> readers, writers, parts;
  for (const Reader& reader : groups) readers.push_back("group " + reader.group);
  for (const Job& job : jobs) {
    if (job.reads) readers.push_back("job " + job.job);
    if (job.writes) writers.push_back("job " + job.job);
  }
  if (!readers.empty()) parts.push_back(fmt::format("read by {}", fmt::join(readers, ", ")));
  if (!writers.empty()) parts.push_back(fmt::format("written by {}", fmt::join(writers, ", ")));
  return fmt::format("{}", fmt::join(parts, "; "));
}

Result<TopicUsage> TopicUsages::of(const std::string& topic) {
  TRY_ASSIGN(const auto partitions, survey_.client().partitions_of(topic));
  if (!users_) find_users();
  TopicUsage usage = (*users_)[topic];
  usage.starts = survey_.offsets({partitions.begin(), partitions.end()}, Survey::Position::start);
  usage.ends = survey_.offsets({partitions.begin(), partitions.end()}, Survey::Position::end);
  if (usage.starts.size() == partitions.size() && usage.ends.size() == partitions.size()) {
    usage.records = 0;
    for (const auto& [tp, end] : usage.ends) *usage.records += end - usage.starts[tp];
  }
  return usage;
}

void TopicUsages::find_users() {
  auto& users = users_.emplace();
  if (const auto groups = list_groups(survey_, topics_)) {
    for (const Group& group : *groups) {
      std::map<std::string, std::vector<GroupPartition>> by_topic;
      for (const GroupPartition& p : group.partitions) by_topic[p.tp.topic].push_back(p);
      for (auto& [topic, partitions] : by_topic)
        users[topic].groups.push_back(
            {group.name, group.state, Group{.described = true, .partitions = std::move(partitions)}.lag()});
    }
  } else {
    survey_.note_gap("the groups are unknown: " + explain(groups.error()));
  }
  if (const auto jobs = topics_of_jobs(survey_))
    for (const std::string& topic : topics_) users[topic].jobs = jobs_using(*jobs, topic);
  else if (auth::is_denial(jobs.code()))
    survey_.note_gap("the jobs are left out: they need Describe on weir:jobs");
  else
    survey_.note_gap("the jobs are unknown: " + explain(jobs.error()));
}

}  // namespace weir::manage
