import type { en } from '../en/mirrors';

export const zh: Record<keyof typeof en, string> = {
  mirrors: '镜像',
  mirror: '镜像',
  mirrorSource: '源集群',
  mirrorBehind: '落后',
  mirrorLeft: '剩余时间',
  mirrorReady: '可以切换',
  phase_copying: '复制中',
  phase_cutting: '切换中',
  phase_cut: '已切换',
  phase_returning: '回迁中',
  phase_returned: '已回迁',
  copyMark: '只读 · {mark}',
  lastBackup: '上次备份：{t}',
};
