// Chinese for fixed phrases that the server sends in English.
import { timeUnits } from '../fmt';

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
  // Where the value of a setting comes from.
  default: '默认值',
  broker: '本节点',
  'all brokers': '所有节点',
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

/** The words around the names and expressions in a step of a plan (processor/plan/explain.cc). */
const planWordsZh: [RegExp, string][] = [
  [/^\(topic /, '(主题 '],
  [/\) reads /, ') 读取 '],
  [/, skips /, '，跳过 '],
  [/ rows a second\)/, ' 行/秒)'],
  [/; rows that it refuses are left out/, '；被拒绝的行将被丢弃'],
  [/; rows that it refuses go to /, '；被拒绝的行写入 '],
  [/; records that cannot be read go to /, '；无法解析的记录写入 '],
  [/; late records go to /, '；迟到的记录写入 '],
  [/; records are read when they are (.+) old \(not in Flink\)/, '；记录写入 $1 后才读取（Flink 无此功能）'],
  [/^\(one row, for those of the script\)/, '(一行，用于脚本中给出的行)'],
  [/^adds the time at which a row is read/, '添加读取该行的时间'],
  [/^adds (?=window_start)/, '添加 '],
  [/the window of the rows/, '各行所在的窗口'],
  [/^of the change events/, '来自变更事件'],
  [/(^of| in) the same window/, '（同一窗口内）'],
  [/^of all rows/, '所有行'],
  [/^of each window\b/, '按每个窗口'],
  [/^of each /, '按每个 '],
  [/^of /, '展开 '],
  [/ and /g, '、'],
  [/, the first (\d+)/, '，取前 $1 行'],
  [/, all rows before$/, '，之前的所有行'],
  [/(\d) rows\b/, '$1 行'],
  [/, ([^,]+) before$/, '，之前 $1'],
  [/, a row replaces the one before it with the same key/, '，新行替换键相同的旧行'],
  [/, each change/, '，写出每次变更'],
];
/** What the script has in quotes stays as it is. */
export function planInChinese(details: string): string {
  const quoted = /'[^']*'|`[^`]*`/g;
  const kept = [...(details.match(quoted) ?? [])];
  return planWordsZh
    .reduce((text, [words, zh]) => text.replace(words, zh), details.replace(quoted, "''"))
    .replace(/\b\d+ (ms|s|min|h|d)\b/g, timeUnits)
    .replace(quoted, () => kept.shift()!);
}
