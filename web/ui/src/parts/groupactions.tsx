// The dialogs that reset and delete a group.
import { useState } from 'preact/hooks';
import { int } from '../fmt';
import { api, change } from '../request';
import { navigate } from '../router';
import { t, type Key } from '../strings';
import type { GroupView } from '../types';
import { Action, Field, FormDialog, Opens } from './forms';
import { Figures, PreviewState, into, usePreview } from './preview';
import { mayOn } from '../login';

interface Plan {
  offsets: { topic: string; partition: number; from: number | null; to: number; lag: number }[];
}

/** The targets of a reset. Those with a hint need a value, and are named as the field that takes it. */
const targets: Record<string, [label: Key, hint?: Key]> = {
  earliest: ['resetEarliest'],
  latest: ['resetLatest'],
  time: ['resetTime', 'resetTimeHint'],
  offset: ['resetOffset', 'resetOffsetHint'],
  shift: ['resetShift', 'resetShiftHint'],
};

const StillConsuming = ({ group }: { group: GroupView }) =>
  group.members.length ? <p class="notice">{t('stopConsumers', { n: group.members.length })}</p> : null;

function ResetDialog({ group, onClose }: { group: GroupView; onClose: () => void }) {
  const [target, setTarget] = useState('earliest');
  const [value, setValue] = useState('');
  const [topic, setTopic] = useState('');
  const [partitions, setPartitions] = useState('');
  const topics = [...new Set(group.offsets.map((o) => o.topic))].sort();
  const hint = targets[target][1];
  const numbers = partitions.replaceAll(' ', '');
  const body = {
    ...(hint ? { [target]: target === 'time' ? value.trim() : +value } : { to: target }),
    topics: (topic ? [topic] : topics).map((name) => (numbers ? `${name}:${numbers}` : name)),
  };
  const path = api`/v1/groups/${group.group_id}/reset`;
  // Consumers commit as they stop, so the preview is made again then.
  const preview = usePreview<Plan>(hint && !value.trim() ? '' : path + '/preview', body, group.members.length);
  const offsets = preview.answer?.offsets ?? [];
  return (
    <FormDialog
      title={t('resetGroupTitle', { group: group.group_id })}
      submit={t('resetGroup')}
      danger
      disabled={!offsets.length || group.members.length > 0}
      onSubmit={() => change('POST', path, { offsets })}
      onClose={onClose}
    >
      <div class="form-row">
        <Field label={t('resetTarget')}>
          <select value={target} onInput={into(setTarget)}>
            {Object.entries(targets).map(([name, [label]]) => (
              <option key={name} value={name}>
                {t(label)}
              </option>
            ))}
          </select>
        </Field>
        {hint && (
          <Field label={t('resetValue')} hint={t(hint)}>
            <input
              class="field"
              {...(target === 'time' ? { type: 'text' } : { type: 'number' })}
              value={value}
              onInput={into(setValue)}
            />
          </Field>
        )}
      </div>
      <div class="form-row">
        <Field label={t('topic')}>
          <select value={topic} onInput={into(setTopic)}>
            <option value="">{t('resetAll')}</option>
            {topics.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </Field>
        <Field label={t('partitions')}>
          <input class="field" placeholder={t('resetPartitions')} value={partitions} onInput={into(setPartitions)} />
        </Field>
      </div>
      <PreviewState of={preview} />
      {offsets.length > 0 && (
        <Figures
          label={t('partitions')}
          head={[t('partition'), t('valueBefore'), t('valueAfter'), t('lagAfter')]}
          rows={offsets.map((o) => [`${o.topic}-${o.partition}`, int(o.from), <b key="to">{int(o.to)}</b>, int(o.lag)])}
        />
      )}
      <StillConsuming group={group} />
    </FormDialog>
  );
}

export function GroupActions({ group }: { group: GroupView }) {
  const committed = group.offsets.filter((o) => o.committed !== null);
  return (
    <div class="title-actions">
      {mayOn(group, 'Read') && (
        <Opens danger label={t('resetGroup')} dialog={(close) => <ResetDialog group={group} onClose={close} />} />
      )}
      {mayOn(group, 'Delete') && (
        <Action
          label={t('deleteGroup')}
          title={t('deleteGroupTitle', { group: group.group_id })}
          submit={t('deleteGroup')}
          danger
          disabled={group.members.length > 0}
          onSubmit={() => change('DELETE', api`/v1/groups/${group.group_id}`).then(() => navigate('/groups'))}
        >
          <p>{t('deleteGroupText')}</p>
          {committed.length > 0 && (
            <Figures
              label={t('partitions')}
              head={[t('partition'), t('committedOffset'), t('lag')]}
              rows={committed.map((o) => [`${o.topic}-${o.partition}`, int(o.committed), int(o.lag)])}
            />
          )}
          <StillConsuming group={group} />
        </Action>
      )}
    </div>
  );
}
