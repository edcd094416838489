// What an event's fields say, in Chinese. The English sentence comes from the node (base/views/event_text.cc).
import type { EventView } from '../types';
import { incidentTranslator, type Templates } from './incidents';
import { zh as drillsZh } from './zh/drills';

const topicsNamed = 3;
const topicsKept = 20;

function topicsOf(e: EventView, all: number): string {
  if (all <= topicsNamed + 1) return e.topics.join('、') + ' ';
  const least = e.kind.startsWith('topic_') || all < topicsKept ? '' : '至少';
  return `${e.topics.slice(0, topicsNamed).join('、')} 等${least} ${all} 个主题`;
}

const jobStates: Record<string, string> = {
  created: '已创建',
  dropped: '已删除',
  running: '正在运行',
  backfilling: '正在回填',
  handed_over: '已移交 Flink',
  paused: '已暂停',
  finished: '已完成',
  failed: '已失败',
};
const downStates: Record<string, string> = {
  stopped: '已停止',
  restarted: '曾离线，已重新启动',
  removed: '已从集群中移除',
};

const subjectStates: Record<string, string> = {
  began: '已开始',
  ended: '已结束',
  firing: '已触发',
  resolved: '已恢复或已静默',
  passed: '已通过',
  failed: '未通过',
};

declare const DIAGNOSIS_TEMPLATES: Templates;
const translateIncident = incidentTranslator(DIAGNOSIS_TEMPLATES);
/** Lists ask for the same events again and again. */
const translated = new WeakMap<EventView, string>();

function reasonOf(e: EventView) {
  if (e.kind !== 'problem' || !e.reason) return e.reason;
  if (!translated.has(e)) translated.set(e, translateIncident(e.reason));
  return translated.get(e);
}

/** Undefined if the page does not know such an event. */
export function eventInChinese(e: EventView): string | undefined {
  const outcome = (subjectStates[e.state] ?? e.state) + (e.reason ? `：${reasonOf(e)}` : '');
  if (e.kind === 'problem') return `故障${outcome}`;
  if (e.kind === 'alert') return `告警 ${e.subject} ${outcome}`;
  if (e.kind === 'drill')
    return `演练“${(drillsZh as Record<string, string>)[`drillName_${e.subject}`] ?? e.subject}”${outcome}`;
  if (e.job !== null) return `作业 ${e.job} ${jobStates[e.state] ?? e.state}${e.reason ? `：${e.reason}` : ''}`;
  const node = `节点 ${e.node}`;
  if (!e.topics.length) {
    if (e.node === null) return undefined;
    return {
      node_up: `${node} 已上线`,
      node_down: `${node} ${downStates[e.state] ?? '已离线'}`,
      controller_change: `${node} 成为控制器`,
      quorum_lost: `${node} 找不到控制器：仲裁已丢失，或该节点与集群断开`,
      log_dir_offline: `${node} ${e.state === 'recovered' ? '已恢复写入' : '无法写入日志目录'}`,
    }[e.kind];
  }
  const topics = (e.count > topicsNamed + 1 ? '' : '主题 ') + topicsOf(e, e.count);
  const partitions =
    e.partition === null
      ? `${topicsOf(e, e.topics.length)}的${e.count ? ` ${e.count} 个` : ''}分区`
      : `${e.topic}-${e.partition}`;
  const grown = e.partitions === null ? '增加了分区' : `已增加到 ${e.partitions} 个分区`;
  return {
    topic_created: `${topics}已创建${e.partitions === null ? '' : `，有 ${e.partitions} 个分区`}`,
    topic_deleted: `${topics}已删除`,
    topic_changed: topics + (e.state === 'partitions' ? grown : '的设置已更改'),
    leader_change: `${partitions}：领导者 ${e.former_node ?? '无'} → ${e.node ?? '无'}`,
    isr_shrink: `${partitions}：${node} 离开了 ISR`,
    isr_expand: `${partitions}：${node} 重新加入 ISR`,
    replica_moved: `${partitions}：${node} 上的副本已${e.state === 'added' ? '添加' : '移除'}`,
    replica_damaged: `${partitions}：${node} 磁盘上的记录已损坏`,
  }[e.kind];
}
