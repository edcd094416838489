// The dialogs that create, empty, grow and delete a topic.
import { useState } from 'preact/hooks';
import { int } from '../fmt';
import { api, change } from '../request';
import { navigate } from '../router';
import { t } from '../strings';
import type { TopicView } from '../types';
import { Action, Field, FormDialog, Opens } from './forms';
import { ReplicasDialog } from './moves';
import { OpenMonitor } from './openmonitor';
import { Figures, PreviewState, into, usePreview } from './preview';
import { TopicUsers } from './topicusers';
import { may, mayOn } from '../login';

function settingsOf(lines: string): Record<string, string> {
  const settings: Record<string, string> = {};
  for (const line of lines.split('\n').filter((l) => l.trim())) {
    const [name, ...value] = line.split('=');
    if (!value.length) throw new Error(t('notASetting', { line }));
    settings[name.trim()] = value.join('=').trim();
  }
  return settings;
}

async function create({ name, partitions, replicas, retention, policy, more }: Record<string, string>) {
  const settings = settingsOf(more);
  if (retention) settings['retention.ms'] = retention;
  if (policy) settings['cleanup.policy'] = policy;
  await change('POST', '/v1/topics', {
    name,
    partitions: +partitions || null,
    replication_factor: +replicas || null,
    settings,
  });
  navigate(api`/topics/${name}`);
}

export const CreateTopic = () => (
  <Action primary label={t('newTopic')} title={t('newTopic')} submit={t('createTopic')} onSubmit={create}>
    <Field label={t('topicName')} hint={t('topicNameHint')}>
      <input class="field" name="name" pattern="[\w.\-]+" maxLength={249} autocomplete="off" required />
    </Field>
    <div class="form-row">
      <Field label={t('partitions')}>
        <input class="field" name="partitions" type="number" min={1} placeholder={t('defaultValue')} />
      </Field>
      <Field label={t('replicaCount')}>
        <input class="field" name="replicas" type="number" min={1} placeholder={t('defaultValue')} />
      </Field>
    </div>
    <div class="form-row">
      <Field label={t('retention')} hint={t('retentionHint')}>
        <input class="field" name="retention" placeholder={t('defaultValue')} />
      </Field>
      <Field label={t('cleanup')}>
        <select name="policy">
          <option value="">{t('defaultValue')}</option>
          {['delete', 'compact', 'compact,delete'].map((policy) => (
            <option key={policy}>{policy}</option>
          ))}
        </select>
      </Field>
    </div>
    <Field label={t('furtherSettings')} hint={t('furtherSettingsHint')}>
      <textarea class="field code" name="more" rows={2} placeholder="retention.bytes=1GiB" spellcheck={false} />
    </Field>
  </Action>
);

interface Truncation {
  records: number;
  cuts: { partition: number; start: number; before: number }[];
}

function EmptyDialog({ topic, onEmptied, onClose }: { topic: string; onEmptied: () => void; onClose: () => void }) {
  const [before, setBefore] = useState('');
  const path = api`/v1/topics/${topic}/truncate`;
  const preview = usePreview<Truncation>(path + '/preview', { before: before.trim() });
  const plan = preview.answer;
  return (
    <FormDialog
      title={t('emptyTopicTitle', { topic })}
      submit={t('deleteRecords')}
      danger
      disabled={!plan?.records}
      onSubmit={() => change('POST', path, { cuts: plan?.cuts }).then(onEmptied)}
      onClose={onClose}
    >
      <Field label={t('keepRecent')} hint={t('keepRecentHint')}>
        <input class="field" value={before} onInput={into(setBefore)} />
      </Field>
      <PreviewState of={preview} />
      {plan && (
        <>
          <p>{plan.records ? t('emptyTopicText', { n: int(plan.records) }) : t('nothingToDelete')}</p>
          <Figures
            label={t('partitions')}
            head={[t('partition'), t('startOffset'), t('newStartOffset'), t('records')]}
            rows={plan.cuts.map((c) => [c.partition, int(c.start), int(c.before), int(c.before - c.start)])}
          />
        </>
      )}
      <TopicUsers topic={topic} affected />
    </FormDialog>
  );
}

export function TopicActions({ topic, onEmptied }: { topic: TopicView; onEmptied: () => void }) {
  const { name, partitions, records } = topic;
  const path = api`/v1/topics/${name}`;
  return (
    <div class="title-actions">
      {mayOn(topic, 'Read') && may('Alter weir:jobs') && <OpenMonitor topic={name} />}
      {!topic.copy && mayOn(topic, 'Alter') && (
        <Action
          label={t('addPartitions')}
          title={t('addPartitionsTitle', { topic: name })}
          submit={t('addPartitions')}
          onSubmit={({ total }) => change('POST', path + '/partitions', { partitions: +total })}
        >
          <Field label={t('newPartitionTotal')} hint={t('partitionsNow', { n: partitions })}>
            <input class="field" name="total" type="number" min={partitions + 1} max={100_000} required />
          </Field>
          <p class="notice">{t('keysMove')}</p>
        </Action>
      )}
      {may('Alter kafka-cluster') && (
        <Opens
          label={t('resizeAsk')}
          dialog={(close) => <ReplicasDialog topic={name} now={topic.replication_factor} onClose={close} />}
        />
      )}
      {!topic.copy && mayOn(topic, 'Delete') && (
        <Opens
          danger
          label={t('emptyTopic')}
          dialog={(close) => <EmptyDialog topic={name} onEmptied={onEmptied} onClose={close} />}
        />
      )}
      {mayOn(topic, 'Delete') && (
        <Action
          label={t('deleteTopic')}
          title={t('deleteTopicTitle', { topic: name })}
          submit={t('deleteTopic')}
          danger
          onSubmit={() => change('DELETE', path).then(() => navigate('/topics'))}
        >
          <p>{t('deleteTopicText', { n: int(records), p: partitions })}</p>
          <TopicUsers topic={name} affected />
        </Action>
      )}
    </div>
  );
}
