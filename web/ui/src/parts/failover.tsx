// Tells that the page has moved to another node, or why it has not.
import { useEffect } from 'preact/hooks';
import { addressAt, movedFrom, outage } from '../failover';
import { useChannel } from '../store';
import { t } from '../strings';
import type { MetaView } from '../types';
import { Icon } from './bits';

const movedShownMs = 30_000;

function Moved({ from }: { from: number }) {
  const close = () => (movedFrom.value = undefined);
  useEffect(() => {
    const timer = setTimeout(close, movedShownMs);
    return () => clearTimeout(timer);
  }, []);
  const cluster = useChannel('cluster');
  return (
    <>
      <Icon level="warn" />
      <p>{t('pageMoved', { from, to: cluster.get<MetaView>('meta')?.local_node ?? '…' })}</p>
      <button class="quiet" onClick={close}>
        {t('close')}
      </button>
    </>
  );
}

function Lost({ node, peers, target }: NonNullable<typeof outage.value>) {
  const offered = target ? [target] : peers.filter((peer, i) => peer.id !== peers[i - 1]?.id);
  return (
    <>
      <Icon level="crit" />
      <p>{t(target ? 'pageKeepsText' : 'pageSeeksNode', { n: node })}</p>
      <span class="peers">
        {offered.map((peer) => (
          <a
            key={peer.id}
            class={`control ${target ? 'primary' : ''}`}
            href={addressAt(peer, node)}
            title={peer.base}
            target="_self"
          >
            {t(target ? 'pageMoveTo' : 'pageOpenNode', { n: peer.id })}
          </a>
        ))}
      </span>
    </>
  );
}

export function Failover() {
  const lost = outage.value;
  const from = movedFrom.value;
  return (
    <div role="status">
      {(lost || from !== undefined) && <div class="failover">{lost ? <Lost {...lost} /> : <Moved from={from!} />}</div>}
    </div>
  );
}
