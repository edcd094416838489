// Chinese for what the diagnosis says in English.
import { duration, fill, int } from '../fmt';
import type { ProblemView } from '../types';
import { zh } from './zh/health';

/** By the names that Kafka prints. */
export const groupStatesZh: Record<string, string> = {
  Stable: '稳定',
  Empty: '无成员',
  Dead: '已删除',
  PreparingRebalance: '准备再均衡',
  CompletingRebalance: '正在完成再均衡',
  Assigning: '分配中',
  Reconciling: '协调中',
  NotReady: '未就绪',
};

/** The keys are kinds of broker/diagnosis/health/kinds.def. A kind that is missing here is shown in English. */
export const problemsZh: Record<string, string> = {
  quorum_lost: '元数据仲裁失去多数：主题和领导者无法变更。',
  node_starting: '节点 {node} 尚未加入集群，因此不了解集群状态。请查看其日志。',
  partitions_leaderless:
    '{of} 个分区中有 {n} 个没有领导者（{names}），正在等待 {nodes}，无法读写。若这些副本已永久丢失，最后的办法是 `weir elect --unclean`，它会丢失记录。',
  partitions_under_min_isr: '{of} 个分区中有 {n} 个不接受 acks=all 写入（{names}）：缺少 {nodes}。',
  node_cannot_write: '节点 {node} 无法写入：{why}。',
  replicas_damaged_alone:
    '节点 {node} 上有记录损坏（{names}），且没有可用于修复的同步副本。如有其他副本，请将其启动；否则请让消费者跳过损坏处，保留期会将其删除。最后的办法是 `weir topic truncate`，它也会删除损坏处之前的所有记录。',
  job_failed: '作业 {job} 已失败：{why}',
  job_drops_late: '作业 {job} 正把记录当作迟到数据丢弃：最近 {rows} 条中有 {late} 条。其水位线位于 {watermark}。',
  job_skips_records: '作业 {job} 正在跳过无法读取的记录：最近 {of} 条中有 {rows} 条。',
  node_flapping: '节点 {node} 反复出现故障（{what}）：{span_ms}内 {times} 次。',
  controller_flapping: '元数据仲裁反复选举控制器：{span_ms}内 {times} 次。请检查各投票者及其间的网络。',
  disk_slow: '写入缓慢：节点 {node} 的磁盘耗时 {took}。请检查该磁盘及其他使用它的程序。',
  link_slow: '写入缓慢：节点 {node} 与 {peers} 之间的复制耗时 {took}。请检查它们之间的网络及其负载。',
  replicas_stalled: '复制已停滞：节点 {node} 在 {n} 个分区（{names}）上落后，却未从 {leaders} 获得这些分区的任何记录。',
  partitions_stalled: '节点 {node} 的写入确认已停滞：{n} 个分区（{names}）的写入正在等待 {what}。',
  address_unreachable: '客户端无法通过 {address} 连接节点 {node}。',
  node_down: '节点 {node} 离线。',
  node_silent: '节点 {node} 无响应。',
  voter_cannot_vote: '节点 {node} 无法投票：{why}。',
  voter_replaced:
    '节点 {node} 的日志目录已更换，不再参与投票。请先将其移出投票者，再用它的 server.properties 运行 `weir quorum add -c FILE`。',
  partitions_under_replicated: '{of} 个分区中有 {n} 个副本不足（{names}）：缺少 {nodes}。',
  disk_full: '节点 {node} 的磁盘已用 {percent} %。',
  replicas_damaged: '节点 {node} 上有记录损坏（{names}），正在向其他节点请求。若持续不恢复，请查看其日志。',
  node_safe_mode: '节点 {node} 处于安全模式，它负责的作业、规则和抓取均已停止。',
  certificate_expired: '节点 {name} 的证书已过期，TLS 连接会失败，请更换：{why}',
  certificate_expiring: '节点 {name} 的证书即将过期，请更换：{why}',
  certificate_unfit: '节点 {name} 的证书未通过自检：{why}',
  store_shared:
    '节点 {name} 发现本集群的一个副本集群向其存储写入了对象，它可能删除别处没有的记录。请停止它，或为它设置另一个 weir.remote.storage。{why}',
  store_failing: '分层主题的存储在 {nodes} 上出错：{why}',
  store_not_set:
    '节点 {name} 未设置 weir.remote.storage，无法读取或上传分层主题的旧记录。请设为与其他节点相同的值并重启。{why}',
  uploads_behind: '节点 {name} 的上传已落后。{why}',
  topic_awaits_tier: '主题 {name} 尚未分层，所有记录仍留在磁盘上。{why}',
  peer_unreachable: '节点 {name} 无法连接到 {why}',
  certificate_reload_failed: '节点 {name} 拒绝了新文件，仍在使用原有证书：{why}',
  listener_open: '节点 {name} 在回环地址之外监听且不做身份验证。请为这些端口启用认证，或将其绑定到 127.0.0.1：{why}',
  login_without_users: '没有人能登录节点 {name} 的某个监听器：{why}',
  login_without_keys: '没有人能用令牌登录节点 {name}：{why}',
  login_of_node_refused: '使用相同配置的节点会拒绝节点 {name}：{why}',
  login_grants_all: '节点 {name} 的任何客户端都能获得全部权限：{why}',
  login_guessing: '来自 {why} 的登录多次失败，节点 {name} 已放慢其登录。请查看 `weir history --actions`。',
  transaction_open:
    '未结束的事务 {id}（生产者 {producer}）阻塞了 {names} 的 read_committed 读取：其后有 {records} 条记录在等待。',
  transaction_orphaned:
    '生产者 {producer} 有一个协调器未记录的事务尚未结束，阻塞了 {names} 的 read_committed 读取：其后有 {records} 条记录在等待。',
  job_stopped: '作业 {job} 已停止：运行它的节点 {node} 无响应。',
  job_watermark_ahead:
    '由于 {record} 的时间有误，作业 {job} 的水位线超前当前时间 {ahead_ms}。当前的记录会被视为迟到。请删除作业，并从该记录之后重新启动。',
  sink_failing: '作业 {job} 正在等待：{why}',
  job_restarting: '作业 {job} 反复失败并重启：{span_ms} 内 {times} 次。最近一次的原因：{why}',
  sink_slow: '作业 {job} 的输出目标 `{table}` 很慢：{span_ms} 内接收了 {written} 行，还有 {rows} 行在等待。',
  sink_warning: '作业 {job}：{why}',
  sink_refusing: '作业 {job} 的输出目标正在拒收数据：已拒收 {rows} 行。',
  job_waiting: '作业 {job} 正在等待：{what}。',
  job_held_by_partition:
    "{partition} 没有新记录，作业 {job} 自 {since} 起一直在等它。在该表上设置 'scan.watermark.idle-timeout' 可使其继续。",
  job_late_versions:
    '作业 {job} 有 {versions} 个来自 {topic} 的版本迟到，部分行因此用了旧版本或没有版本。请加大该表 WATERMARK 的延迟。',
  job_held_by_old_times: '{partition} 的记录时间过旧（{watermark}），作业 {job} 的窗口无法关闭。请检查发送方。',
  job_saturated: '作业 {name} 已占满一个核心，仍落后输入。{why}',
  job_silent_in_flink: '作业 {job} 已移交 Flink {url}，但已有 {age_ms} 没有提交。请检查其作业 {id}。',
  flink_job_left_over: '作业 {name} 移交失败，遗留的 Flink 作业被拒绝写入。{why}',
  job_behind: '作业 {job} 落后输入 {age_ms}：{records} 条记录待处理。',
  job_starting: '作业 {job} 已启动 {age_ms}，仍未就绪。',
  job_paused: '作业 {job} 已暂停。',
  group_rebalancing: '消费组 {group} 无法稳定：{why}',
  group_stuck: '消费组 {name} 停滞不前：{why}',
  dead_letters_failing: '消费组 {name} 的死信无法写入。{why}',
  dead_letters_lost: '消费组 {name} 的死信丢失或不完整。{why}',
  group_behind: '消费组 {group} 落后 {age_ms}：{records} 条记录待消费。',
  group_stopped:
    '消费组 {group} 没有成员，积压持续增加：{records} 条记录待消费，最早的已等待 {age_ms}。请启动其消费者。仅当无人需要这些记录时才删除该消费组，删除会丢失其偏移量。',
  alert_firing: '{why} {name} 正在触发（{n} 个告警）。',
  rule_without_data: '规则 {name} 查不到数据：{why}',
  alert_dropped: '名为 {name} 的告警被丢弃，无人收到通知：{why}',
  rule_broken: '规则 {name} 无法求值，其告警保持原状：{why}',
  rule_file_unreadable: '规则文件 {name} 无法读取：{why}',
  rules_paused: '规则已暂停求值：{why}',
  receiver_failing: '通知无法送达接收者 {name}：{why}',
  receiver_disabled: '接收者 {name} 已停用，重新应用配置后恢复：{why}',
  notify_config_refused: '已保存的通知配置未生效，请重新应用：{why}',
  scrape_config_refused: '节点 {name} 拒绝了抓取配置：{why}',
  series_contested: '多个主题含有同名序列，查询会略去其中一些或为其加上标签：{why}',
  samples_replaced: '标签和时间相同的样本相互覆盖，查询会缺少数值：{why}',
  alerts_unknown: '没有节点报告告警规则的状态，告警可能被遗漏。',
  jobs_unknown: '节点 {node} 尚未读取到作业的最新状态。',
  node_too_old: '节点 {node} 运行的版本不支持集群的 weir.version，请升级该节点。',
  level_held:
    '节点 {node} 将 weir.version 保持在 {level}，更高级别的功能暂不可用。要完成升级，请删除该节点的 weir.version.max 并重启。',
  node_not_upgraded: '节点 {node} 仍是旧版本。在升级或移除该节点之前，集群沿用旧版本的规则。',
  electing: '元数据仲裁正在选举领导者。',
  partitions_moving: '{n} 个分区正在迁移，已复制 {percent} %：{names} 从节点 {from} 迁往 {to}。',
  records_set_aside:
    '节点 {name} 已将部分记录另行保存，原因见其日志。请用 `weir dump` 查看，不再需要时删除这 {n} 个目录：{why}',
  job_quiet: '作业 {job} 已有 {age_ms} 没有新记录。',
  job_warning: '作业 {job}：{why}',
  group_catching_up: '消费组 {group} 正在追赶：{records} 条记录待消费。',
  group_idle: '消费组 {group} 没有成员，留有 {records} 条记录未消费。',
  group_uncommitted: '消费组 {group} 在 {n} 个分区（共 {records} 条记录）上没有提交偏移量，因此积压数不完整。',
  records_lost: '{name} 中已确认的记录丢失。{why}',
  records_unread: '消费组 {name} 尚未读取的记录已丢失。{why}',
  job_rows_lost: '作业 {name} 的结果遗漏了部分记录。{why}',
  samples_lost: '{name} 的样本被丢弃。{why}',
  history_lost: '{name} 的历史比配置的短。{why}',
  alerts_lost: '{name} 的告警或通知被丢弃。{why}',
  mirror_halted: '镜像 {name} 已停止复制。{why}',
  mirror_failing: '镜像 {name} 无法复制。{why}',
  mirror_incomplete: '镜像 {name} 不完整。{why}',
  mirror_behind: '镜像 {name} 落后。{why}',
  mirror_source_written: '镜像 {name} 的源集群在切换后仍有写入。{why}',
  records_uncopied: '{name} 的记录在复制前已被源集群删除。{why}',
  copy_abandoned: '{name} 的主题无法写入，复制也已停止。{why}',
  writes_refused: '对 {name} 的写入被拒绝。{why}',
  reads_refused: '对 {name} 的读取被拒绝。{why}',
  requests_refused: '{name} 的请求被拒绝。{why}',
  connections_refused: '来自 {name} 的连接被拒绝。{why}',
  logins_refused: '监听器 {name} 上的登录失败。{why}',
  client_throttled: '{name} 受到配额限制。{why}',
  client_churn: '{name} 不断新建生产者或连接。{why}',
  not_advancing: '{name} 出现问题：{why}',
  topic_expires_records: '{name} 的新记录因时间戳过旧被立即删除。{why}',
  job_without_output: '作业 {name} 在读取记录，却没有输出。{why}',
  resource_running_out: '资源即将耗尽：{why}',
  node_overloaded: '节点 {name} 反复停顿。请给它更多 CPU，或检查它的磁盘。{why}',
  loop_at_limit:
    '节点 {name} 已达上限：事件循环 {n}% 繁忙。请让生产者发送更大的批次（linger.ms）、启用网络线程（num.network.threads）或增加节点。{why}',
  disk_bytes_at_limit:
    '节点 {name} 已达上限：磁盘队列 {n}% 的时间已满，吞吐量 {rate}，每秒 {operations} 次操作。请让生产者启用压缩、提高磁盘吞吐量或增加节点。{why}',
  disk_operations_at_limit:
    '节点 {name} 已达上限：磁盘队列 {n}% 的时间已满，每秒 {operations} 次操作，吞吐量 {rate}。请让生产者发送更大的批次（linger.ms）、提高磁盘 IOPS 或增加节点。{why}',
  link_at_limit:
    '节点 {name} 已达上限：生产者有 {n}% 的时间在等待通往 {peers} 的网络。磁盘和事件循环尚有余量。请让生产者启用压缩、使用更快的网络或增加节点。{why}',
  memory_at_limit:
    '节点 {name} 已达上限：请求有 {n}% 的时间在等待内存。请增加内存（weir.memory.bytes），或让客户端发送更小的请求。{why}',
  timeouts_lengthened: '因反复切换或停顿，节点 {name} 等待无响应节点的时间为 {n} 倍。{why}',
  history_missing: '节点 {name} 缺少一部分指标历史。{why}',
  node_logs_errors: '节点 {name} 持续记录错误。{why}',
  group_ahead:
    '消费组 {group} 在 {partition} 提交了偏移量 {committed}，而该分区止于 {end}，新记录会被跳过。请停止消费者并重置偏移量。',
  clock_stepped: '节点 {name} 的时钟发生了跳变。{why}',
  clock_skew: '节点 {node} 与节点 {other} 的时钟相差 {skew_ms}。请同步时钟，例如使用 NTP。',
  topic_few_replicas:
    '主题 {topic} 只有 {replicas} 个副本，而集群默认为 {usual} 个。请增加副本，否则其记录不如其他主题安全。',
  topic_skewed: '{topic} 有 {percent} % 的记录位于分区 {partition}，消费者无法分担负载。请检查生产者使用的键。',
  more: '另有 {n} 个 {of} 类问题。',
};

/** The keys are rows of broker/diagnosis/health/effects.def. A row that is missing here is shown in English. */
export const effectsZh: Record<string, string> = {
  no_writes: '所有 acks=all 写入都无法成功。',
  records_gone: '已确认的记录丢失。',
  unavailable: '部分记录无法写入或读取。',
  unreadable: '部分记录无法读取。',
  writes_fail: '部分写入失败。',
  frozen: '主题和领导者无法变更。',
  locked_out: '部分客户端无法连接。',
  requests_fail: '部分请求失败。',
  writes_slow: '写入缓慢。',
  records_missed: '有消费者漏读记录。',
  job_stands: '有作业不再产生新结果。',
  results_partial: '有作业的结果错误或不完整。',
  readers_wait: '记录延迟送达或无法送达读取方。',
  copy_partial: '镜像缺少源集群的部分数据。',
  less_safe: '再发生一次故障就可能导致服务中断。',
  running_out: '有资源即将耗尽。',
  delayed: '部分工作变慢或已停止。',
  needless_load: '有客户端给集群带来不必要的负载。',
  alert: '有告警正在触发。',
  alerts_missed: '告警可能被遗漏。',
  metrics_partial: '部分指标缺失。',
  wrong_time: '时间戳、保留期和超时可能不准确。',
  exposed: '任何能访问集群的人都可以使用它。',
  features_wait: '部分功能暂不可用。',
  unknown: '集群的一部分可能无法正常工作。',
};

const counts = ['n', 'records', 'rows', 'late', 'of'];
const abortCaution = '如果其生产者不会结束该事务，请将其中止；中止会丢弃该事务的记录。';

/** A text made of the problem's values; undefined for a kind without a translation. */
export function problemInChinese({ kind, values, next }: ProblemView): string | undefined {
  if (!(kind in problemsZh)) return undefined;
  const shown = Object.entries(values).map(([name, value]) => [
    name,
    name.endsWith('_ms') ? duration(Number(value)) : counts.includes(name) ? int(Number(value)) : value,
  ]);
  let text = fill(problemsZh[kind], Object.fromEntries(shown));
  if (values.uncommitted) text += fill(zh.lagUncommitted, { n: int(Number(values.uncommitted)) });
  if (values.origins) text += `这些记录来自 ${values.origins}。`;
  if (next.startsWith('weir transaction abort')) text += abortCaution;
  return text;
}
