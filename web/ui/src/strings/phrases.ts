// Chinese for fixed phrases that the server sends in English.
export const phrasesZh: Record<string, string> = {
  // What a step of a plan keeps.
  'these rows': '这些行',
  'all rows': '所有行',
  'the first rows': '排在最前的行',
  'every group, for ever': '所有分组（永久）',
  'every key, for ever': '所有键（永久）',
  'the groups of open windows': '未关闭窗口的分组',
  'the rows of open windows': '未关闭窗口的行',
  'the first rows of open windows': '未关闭窗口中排在最前的行',
  'rows until the watermark': '水位线尚未到达的行',
  'the aggregates of every partition, for ever': '每个分区的聚合值（永久）',
  'the rows of each frame': '每个窗口帧内的行',
  'the rows of open matches': '未完成匹配的行',
  'the rows of open matches, however old': '未完成匹配的行（不限时间）',
  'rows that may still have a match': '仍可能匹配的行',
  'the rows of both sides, for ever': '两侧的所有行（永久）',
  'one version of each key, and rows until the watermark': '每个键的一个版本，以及水位线尚未到达的行',
  // In place of a job's error.
  "the reason is shown only to users who may read the job's input topics":
    '只有可以读取该作业输入主题的用户才能看到原因',
  // What a member did to cause a rebalance.
  member: '成员',
  joined: '已加入',
  'joined again': '已重新加入',
  left: '已离开',
  'changed its subscription': '更改了订阅',
  'moved to another process': '已转到另一个进程',
  'returned as a classic member': '以 classic 成员身份返回',
};
