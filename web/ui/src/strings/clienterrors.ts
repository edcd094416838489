// Chinese for the errors that clients get: the cause and the remedy, by the error's code, such as MESSAGE_TOO_LARGE.

const explanations: [codes: RegExp, text: string][] = [
  [
    /AUTHORIZATION_FAILED|^DENIED/,
    '没有权限。请删除拒绝它的 ACL（`weir acl rm`）、授予权限（`weir acl allow`），或停止该客户端。',
  ],
  [/SASL_AUTHENTICATION|SASL_MECHANISM/, '登录失败。请检查客户端的用户名、密码和 sasl.mechanism。'],
  [/ILLEGAL_SASL_STATE/, '此监听器不需要登录。请更正客户端的 security.protocol 或端口。'],
  [/MESSAGE_TOO_LARGE/, '批次过大。请发送更小的批次，或调高主题的 max.message.bytes。'],
  [/RECORD_LIST_TOO_LARGE/, '批次大于日志段。请发送更小的批次，或调高主题的 segment.bytes。'],
  [/INVALID_RECORD/, '记录无效。请更正生产者的记录；压实主题的记录必须有键。'],
  [/INVALID_TIMESTAMP/, '时间戳超出允许范围。请校准生产者的时钟，或调整主题的 message.timestamp.*.max.ms。'],
  [/CORRUPT_MESSAGE/, '批次已损坏。请检查客户端库、网络和节点日志。'],
  [/STORAGE_ERROR/, '磁盘出错。请检查节点的磁盘和日志。'],
  [/UNKNOWN_TOPIC|INVALID_TOPIC/, '主题或分区不存在，或名称无效。请在客户端中更正，或创建它。'],
  [/TOPIC_ALREADY_EXISTS/, '主题已存在。'],
  [/NOT_ENOUGH_REPLICAS/, '同步副本不足。请恢复缺少的副本，或调低主题的 min.insync.replicas。'],
  [/INVALID_REPLICATION_FACTOR/, '副本数无效。请启动更多节点，或调低副本数。'],
  [
    /NOT_LEADER|NOT_COORDINATOR|REBOOTSTRAP/,
    '请求发到了错误的节点。若持续出现，请确认 advertised.listeners 直接指向各节点。',
  ],
  [/(LEADER|COORDINATOR)_NOT_AVAILABLE/, '分区暂时没有领导者。若持续出现，请检查各节点是否在线。'],
  [/OFFSET_OUT_OF_RANGE/, '偏移量超出范围。请设置消费者的 auto.offset.reset，或用 `weir group seek` 移动它。'],
  [
    /REBALANCE|GENERATION|UNKNOWN_MEMBER|MEMBER_EPOCH/,
    '消费组成员已变化。请查找反复重启、超过 max.poll.interval.ms 或未加入就提交的成员。',
  ],
  [/INSTANCE_ID/, '实例 ID 重复。请为每个消费者设置各自的 group.instance.id。'],
  [
    /GROUP_PROTOCOL|ASSIGNOR|GROUP_ID_NOT_FOUND/,
    '与消费组不匹配。请让所有成员使用相同的协议和分配器，或改用其他 group.id。',
  ],
  [/GROUP_MAX_SIZE/, '消费组已满。请减少成员，或调高节点对消费组大小的限制。'],
  [/INVALID_SESSION_TIMEOUT/, '会话超时超出允许范围。请修改消费者的 session.timeout.ms。'],
  [/INVALID_TRANSACTION_TIMEOUT/, '事务超时过长。请调低生产者的 transaction.timeout.ms，或调高节点的上限。'],
  [
    /PRODUCER_FENCED|PRODUCER_EPOCH|TXN_STATE/,
    '事务已失效。请为每个生产者设置各自的 transactional.id，并在 transaction.timeout.ms 内提交。',
  ],
  [/CONCURRENT_TRANSACTIONS|UNSTABLE_OFFSET/, '有事务尚未结束。请先结束它。'],
  [/SEQUENCE_NUMBER|UNKNOWN_PRODUCER/, '序列号不连续。请重启生产者，并确认之前的记录已写入。'],
  [/THROTTL|QUOTA/, '超出配额。请调高配额，或让客户端减少请求。'],
  [/POLICY_VIOLATION/, '请求违反了策略，例如写入仍在镜像或恢复中的主题。'],
  [/TIMED_OUT/, '请求超时。请查看其他问题和节点日志。'],
  [/UNSUPPORTED_VERSION/, '节点不支持该请求的版本。请升级客户端。'],
];

export const clientErrorInChinese = (code: string) =>
  explanations.find(([codes]) => codes.test(code))?.[1] ?? '请求被拒绝。请检查客户端的设置和它发送的内容。';
