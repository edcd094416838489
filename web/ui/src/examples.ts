import { channel } from './store';
import type { MetaView, NodeView } from './types';

/** What to type when there is nothing to show yet, with this node's own address. Blank until that is known. */
export function exampleCommands() {
  const store = channel('cluster');
  store.version.value;
  const node = store.get<NodeView>(`node/${store.get<MetaView>('meta')?.local_node}`);
  if (!node) return { rules: [], sql: '', send: '', read: '', hello: '' };
  const address = `${node.host.includes(':') ? `[${node.host}]` : node.host}:${node.port}`;
  const event = `{"ts":'$(date +%s000)',"service":"checkout","endpoint":"/pay","status":200,"duration_ms":31,"user":"u1"}`;
  const rule = `{alert: GroupBehind, expr: sum by (group) (weir_group_lag_records) > 1000, for: 1m}`;
  return {
    rules: [
      `echo 'groups: [{name: example, rules: [${rule}]}]' > rules.yml`,
      `weir alert apply rules.yml -b ${address}`,
    ],
    sql: `weir sql -f examples/monitoring.sql --var BOOTSTRAP=${address} -b ${address}`,
    send: `while sleep 0.5; do echo '${event}'; done | kcat -b ${address} -t requests -P -X linger.ms=5`,
    hello: `echo hello | weir produce greetings -b ${address}`,
    read: `kcat -b ${address} -G billing requests`,
  };
}
