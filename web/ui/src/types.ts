// Generated from base/views/views.h: WEIR_WRITE_DOCS=1 weir_web_tests --gtest_filter='Types.*'
/** null: not known, shown as "–". */
export type Maybe<T> = T | null;
/** o in order, v moving, u under-replicated, m fewer in sync than min.insync.replicas, l without leader. */
export type PartitionState = 'o' | 'v' | 'u' | 'm' | 'l';
export interface MetaView {
  time_ms: number;
  cluster_id: Maybe<string>;
  local_node: Maybe<number>;
}
export interface HealthView {
  nodes: number;
  nodes_alive: number;
  topics: number;
  partitions: number;
  under_replicated: number;
  under_min_isr: number;
  leaderless: number;
  replicas: number;
  in_sync: number;
  bytes_in_rate: Maybe<number>;
  records_in_rate: Maybe<number>;
  moving: number;
}
export interface LoadView {
  limit: Maybe<string>;
  loop_ratio: number;
  disk_ratio: Maybe<number>;
  memory_ratio: Maybe<number>;
  disk_bytes_rate: number;
  disk_operations_rate: number;
  held_back_ratio: number;
}
export interface NodeView {
  id: number;
  host: string;
  port: number;
  http: Maybe<string>;
  rack: Maybe<string>;
  alive: boolean;
  fenced: boolean;
  controller: boolean;
  voter: boolean;
  silent_ms: Maybe<number>;
  rss_bytes: Maybe<number>;
  cpu_ratio: Maybe<number>;
  io_backend: Maybe<string>;
  version: Maybe<string>;
  uptime_ms: Maybe<number>;
  disk_used_bytes: Maybe<number>;
  disk_free_bytes: Maybe<number>;
  disk_total_bytes: Maybe<number>;
  bytes_in_rate: Maybe<number>;
  bytes_out_rate: Maybe<number>;
  requests_rate: Maybe<number>;
  produce_p99_ms: Maybe<number>;
  sync_p99_ms: Maybe<number>;
  connections: Maybe<number>;
  leaders: Maybe<number>;
  replicas: Maybe<number>;
  storage_problem: Maybe<string>;
  damaged_replicas: Maybe<number>;
  sole_damaged: Maybe<number>;
  broker: boolean;
  safe_mode: boolean;
  outdated: boolean;
  weir_version: Maybe<number>;
  clock_ahead_ms: Maybe<number>;
  load: Maybe<LoadView>;
}
export interface QuorumVoterView {
  id: number;
  log_end_offset: Maybe<number>;
  lag: Maybe<number>;
  last_caught_up_ms: Maybe<number>;
  observer: boolean;
  problem: Maybe<string>;
}
export interface QuorumView {
  leader: Maybe<number>;
  epoch: Maybe<number>;
  high_watermark: Maybe<number>;
  leaderless_ms: Maybe<number>;
  voters: QuorumVoterView[];
  weir_version: Maybe<number>;
}
export interface EventView {
  seq: number;
  time_ms: number;
  kind: string;
  text: string;
  topic: Maybe<string>;
  partition: Maybe<number>;
  node: Maybe<number>;
  former_node: Maybe<number>;
  state: string;
  count: number;
  topics: string[];
  partitions: Maybe<number>;
  job: Maybe<string>;
  reason: Maybe<string>;
  subject: Maybe<string>;
  severity: Maybe<string>;
}
export interface ReplicaView {
  broker: number;
  log_end: Maybe<number>;
  in_sync: boolean;
  lag: Maybe<number>;
  lag_ms: Maybe<number>;
}
export interface MoveView {
  from: number[];
  to: number[];
  progress: Maybe<number>;
  bytes_left: Maybe<number>;
}
export interface OpenTransactionView {
  producer_id: number;
  first_offset: number;
  since_ms: number;
  transactional_id: Maybe<string>;
}
export interface TierView {
  end: number;
  size_bytes: number;
  local_start: Maybe<number>;
  copy_lag_bytes: Maybe<number>;
}
export interface PartitionView {
  topic: string;
  partition: number;
  leader: Maybe<number>;
  leader_epoch: number;
  replicas: number[];
  isr: number[];
  log_start: Maybe<number>;
  high_watermark: Maybe<number>;
  log_end: Maybe<number>;
  replica_states: ReplicaView[];
  bytes_in_rate: Maybe<number>;
  bytes_out_rate: Maybe<number>;
  records_in_rate: Maybe<number>;
  size_bytes: Maybe<number>;
  last_stable: Maybe<number>;
  transactions: OpenTransactionView[];
  move: Maybe<MoveView>;
  tier: Maybe<TierView>;
  state: PartitionState;
}
export interface TopicView {
  name: string;
  topic_id: string;
  internal: boolean;
  partitions: number;
  replication_factor: number;
  retention_ms: Maybe<number>;
  retention_bytes: Maybe<number>;
  cleanup_policy: Maybe<string>;
  flush_policy: Maybe<string>;
  min_insync_replicas: Maybe<number>;
  denied: string[];
  copy: Maybe<string>;
  states: string;
  bytes_in_rate: Maybe<number>;
  bytes_out_rate: Maybe<number>;
  records_in_rate: Maybe<number>;
  size_bytes: Maybe<number>;
  records: Maybe<number>;
  tier_bytes: Maybe<number>;
}
export interface GroupMemberView {
  member_id: string;
  client_id: string;
  client_host: string;
  instance_id: Maybe<string>;
  partitions: number;
}
export interface GroupOffsetView {
  topic: string;
  partition: number;
  committed: Maybe<number>;
  log_end: Maybe<number>;
  lag: Maybe<number>;
  lag_ms: Maybe<number>;
  member_id: string;
  log_start: Maybe<number>;
  last_stable: Maybe<number>;
  fetched: Maybe<number>;
}
export interface BacklogView {
  kind: string;
  since_ms: number;
  age_ms: number;
  cause: string;
}
export interface DepartureView {
  time_ms: number;
  timed_out: boolean;
  reason: string;
}
export interface GroupView {
  group_id: string;
  type: string;
  state: string;
  protocol: string;
  coordinator: Maybe<number>;
  generation: Maybe<number>;
  lag: Maybe<number>;
  lag_ms: Maybe<number>;
  members: GroupMemberView[];
  offsets: GroupOffsetView[];
  rebalance_reason: string;
  rebalance_ms: Maybe<number>;
  lag_partial: boolean;
  uncommitted_records: number;
  committed_ms: Maybe<number>;
  backlog: Maybe<BacklogView>;
  denied: string[];
  dead_letter_topic: string;
  read_rate: Maybe<number>;
  write_rate: Maybe<number>;
  trend: string;
  rebalances: number;
  departure: Maybe<DepartureView>;
}
export interface JobInputView {
  topic: string;
  partition: number;
  position: Maybe<number>;
  lag: Maybe<number>;
  watermark_ms: Maybe<number>;
  idle: boolean;
  lag_ms: Maybe<number>;
  node: Maybe<number>;
}
export interface JobStepView {
  title: string;
  details: string;
  keeps: string;
  inputs: number[];
  topic: string;
}
export interface JobTrendsView {
  waiting_since_ms: Maybe<number>;
  lagging_since_ms: Maybe<number>;
  input_ms: Maybe<number>;
  refused_ms: Maybe<number>;
  late_since_ms: Maybe<number>;
  late_last_ms: Maybe<number>;
  late_rows: number;
  late_of_rows: number;
  skipped_since_ms: Maybe<number>;
  skipped_last_ms: Maybe<number>;
  skipped_rows: number;
  skipped_of_rows: number;
}
export interface JobHandoverView {
  flink_url: string;
  flink_job: string;
  group: string;
  time_ms: number;
}
export interface JobFilesView {
  published: number;
  published_bytes: number;
  open: number;
  pending_rows: number;
  waiting_partitions: number;
}
export interface JobWait {
  kind: string;
  subject: string;
  text: string;
}
export interface JobWarning {
  kind: string;
  subject: string;
  text: string;
}
export interface JobResultView {
  table: string;
  keys: string[];
  columns: string[];
  metrics: string[];
  left_out: string[];
}
export interface JobView {
  name: string;
  state: string;
  error: Maybe<string>;
  sql: string;
  output_topic: string;
  inputs: JobInputView[];
  watermark_ms: Maybe<number>;
  created_ms: Maybe<number>;
  started_ms: Maybe<number>;
  rows_in: Maybe<number>;
  rows_out: Maybe<number>;
  rows_in_rate: Maybe<number>;
  rows_out_rate: Maybe<number>;
  late_rows: Maybe<number>;
  dropped_rows: Maybe<number>;
  refused_rows: Maybe<number>;
  lookup_keys: Maybe<number>;
  lookup_cache_hits: Maybe<number>;
  lookup_misses: Maybe<number>;
  lookup_wait_ms: Maybe<number>;
  state_bytes: Maybe<number>;
  state_keys: Maybe<number>;
  checkpoints: Maybe<number>;
  last_checkpoint_ms: Maybe<number>;
  checkpoint_duration_ms: Maybe<number>;
  emit_p50_ms: Maybe<number>;
  emit_p99_ms: Maybe<number>;
  guarantee: Maybe<string>;
  node: Maybe<number>;
  workers: Maybe<number>;
  since_ms: Maybe<number>;
  lag: Maybe<number>;
  lag_ms: Maybe<number>;
  waiting_for: string;
  plan: JobStepView[];
  way_forward: string;
  warnings: string[];
  trends: JobTrendsView;
  owner: Maybe<string>;
  input_topics: string[];
  output_topics: string[];
  left_out_topics: string[];
  results: JobResultView[];
  handover: Maybe<JobHandoverView>;
  files: Maybe<JobFilesView>;
  wait: Maybe<JobWait>;
  warning_details: JobWarning[];
  remedy: string;
}
export interface BlockedView {
  kind: string;
  name: string;
}
export interface ButtonView {
  label: string;
  method: Maybe<string>;
  path: string;
  body: Maybe<Record<string, string | number>>;
  destructive: boolean;
}
export interface MuteView {
  kind: string;
  subject: string;
  severity: string;
  since_ms: number;
  until_ms: Maybe<number>;
  user: Maybe<string>;
}
export interface ProblemView {
  kind: string;
  severity: string;
  subject: string;
  since_ms: Maybe<number>;
  message: string;
  blocks: BlockedView[];
  next: string;
  button: ButtonView;
  link: string;
  values: Record<string, string | number>;
  muted: Maybe<MuteView>;
  worse_than_muted: boolean;
}
export interface IncidentView {
  id: string;
  severity: string;
  since_ms: Maybe<number>;
  effect: string;
  headline: string;
  causes: number[];
  consequences: number[];
}
export interface DiagnosisView {
  status: string;
  problems: ProblemView[];
  incidents: IncidentView[];
  mutes: MuteView[];
}
export interface ClientTopicView {
  topic: string;
  bytes_in_rate: number;
  bytes_out_rate: number;
  writes: boolean;
  reads: boolean;
  partitions: number[];
}
export interface ClientErrorView {
  api: string;
  error: string;
  topic: Maybe<string>;
  message: string;
  count: number;
  last_ms: number;
  lasting: boolean;
}
export interface ClientView {
  client_id: string;
  user: string;
  host: string;
  library: string;
  connections: number;
  last_ms: number;
  requests_rate: number;
  bytes_in_rate: number;
  bytes_out_rate: number;
  topics: ClientTopicView[];
  groups: string[];
  errors: ClientErrorView[];
}
export interface ClientsView {
  time_ms: number;
  clients: ClientView[];
  left_out: number;
  missing_nodes: number[];
}
