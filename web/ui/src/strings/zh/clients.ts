import type { en } from '../en/clients';

export const zh: Record<keyof typeof en, string> = {
  clients: '客户端',
  clientLibrary: '客户端库',
  clientUses: '主题与消费组',
  clientWrites: '写入',
  clientReads: '读取',
  clientGroup: '消费组',
  clientErrors: '错误',
  clientConnections: '{n} 个连接',
  clientLastSeen: '最后活动于 {t}',
  clientErrorCount: '{n} 次，最近一次 {t}',
  clientErrorOriginal: '节点的英文原文',
  clientsFailing: '仅显示出错的',
  clientsMissing: '节点 {nodes} 无响应，未列出其客户端。',
  clientsLeftOut: '另有 {n} 个较不活跃的客户端未列出。',
  clientsNone: '最近没有客户端',
  clientsHidden: '没有你可以查看的客户端',
  clientsNoneText: '生产者或消费者发出第一个请求后即显示在这里。',
};
