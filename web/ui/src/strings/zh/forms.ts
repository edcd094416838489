import type { en } from '../en/forms';

export const zh: Record<keyof typeof en, string> = {
  rowCount: '{n} 行',
  rowsMatching: '{n} 行中的 {m} 行',
  working: '处理中…',
  tokenTitle: '更改需要令牌',
  tokenLabel: '令牌',
  tokenHint: 'weir.http.token 的值。重新加载页面前会一直保留。',
  tokenWrong: '节点拒绝了该令牌。',
  tokenMissing: '未做任何更改：此操作需要令牌。',
  proceed: '继续',
};
