// The open transactions of a topic, each with its Abort.
import { useMemo, useState } from 'preact/hooks';
import { duration, int } from '../fmt';
import { Poll, usePoll } from '../poll';
import { api, change } from '../request';
import { t, type Key } from '../strings';
import { Icon } from './bits';
import { FormDialog } from './forms';
import { Figures } from './preview';

interface Transaction {
  transactional_id: string | null;
  producer_id: number;
  state: string;
  started_ms: number | null;
  partitions: { topic: string; partition: number; first_offset: number | null; held_back: number | null }[];
}
interface Choice {
  txn: Transaction;
  part: Transaction['partitions'][number];
}

/** A younger one is a producer at work, and would only make the page jump. */
const youngMs = 3000;
const states: Record<string, Key> = { Hanging: 'txnHanging', Unknown: 'txnUnknown', PrepareCommit: 'txnCommitting' };
const nameOf = (txn: Transaction) => txn.transactional_id ?? t('txnOfProducer', { id: txn.producer_id });

/** It keeps the transaction that the user has seen, whatever the list shows meanwhile. */
function AbortDialog({ txn, part, onClose }: Choice & { onClose: () => void }) {
  const hanging = txn.state === 'Hanging';
  const which = hanging
    ? { topic: part.topic, partition: part.partition, first_offset: part.first_offset }
    : { transactional_id: txn.transactional_id, started_ms: txn.started_ms };
  return (
    <FormDialog
      title={t('abortTxnTitle', { name: nameOf(txn) })}
      submit={t('abortTxn')}
      danger
      onSubmit={() => change('POST', '/v1/transactions/abort', { ...which, producer_id: txn.producer_id })}
      onClose={onClose}
    >
      <p>{t(hanging ? 'abortHangingText' : 'abortTxnText')}</p>
      <Figures
        label={t('partitions')}
        head={[t('partition'), t('txnFirstOffset'), t('txnHeldBack')]}
        rows={(hanging ? [part] : txn.partitions).map((p) => [
          `${p.topic}-${p.partition}`,
          int(p.first_offset),
          int(p.held_back),
        ])}
      />
    </FormDialog>
  );
}

function TransactionList({ topic, now, choose }: { topic: string; now: number; choose: (choice: Choice) => void }) {
  const poll = useMemo(() => new Poll<{ transactions: Transaction[] }>(api`/v1/transactions?topic=${topic}`), [topic]);
  const all = usePoll(poll)?.transactions ?? [];
  const seenAt = now - (Date.now() - poll.answeredAt);
  const open = all.filter((txn) => (txn.started_ms ?? 0) < seenAt - youngMs);
  const choices = open.flatMap((txn) => {
    const parts = txn.partitions.filter((p) => p.topic === topic && p.first_offset !== null);
    const each = txn.state === 'Hanging' ? parts.map((part) => [part]) : [parts];
    return each.filter((some) => some.length).map((some) => ({ txn, some }));
  });
  if (!choices.length) return null;
  return (
    <section class="open-transactions" aria-label={t('openTransactions')}>
      {choices.map(({ txn, some }) => (
        <div key={`${txn.producer_id} ${some[0].partition}`}>
          <Icon level="warn" />
          <p>
            <b>{t('txnHolds', { name: nameOf(txn), n: int(some.reduce((sum, p) => sum + (p.held_back ?? 0), 0)) })}</b>{' '}
            {txn.started_ms !== null && t('txnOpenFor', { t: duration(Math.max(0, now - txn.started_ms)) }) + ' '}
            {t('txnStopsAt', { offset: int(some[0].first_offset), where: `${topic}-${some[0].partition}` })}{' '}
            {some.length > 1 && t('txnAlsoIn', { n: some.length - 1 })} {states[txn.state] && t(states[txn.state])}
          </p>
          {(txn.state === 'Ongoing' || txn.state === 'Hanging') && (
            <button type="button" class="control" onClick={() => choose({ txn, part: some[0] })}>
              {t('abortTxn')}
            </button>
          )}
        </div>
      ))}
    </section>
  );
}

/** `held`: a last stable offset is behind its high watermark. Only then is the node asked. `now` is the node's time. */
export function OpenTransactions({ topic, now, held }: { topic: string; now: number; held: boolean }) {
  const [choice, choose] = useState<Choice | undefined>(undefined);
  return (
    <>
      {held && <TransactionList topic={topic} now={now} choose={choose} />}
      {choice && <AbortDialog {...choice} onClose={() => choose(undefined)} />}
    </>
  );
}
