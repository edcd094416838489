// A topic's settings, and the dialog that changes them after it has shown the difference.
import { useState } from 'preact/hooks';
import { unknown } from '../fmt';
import { api, change } from '../request';
import { t } from '../strings';
import type { TopicView } from '../types';
import { Panel } from './bits';
import { Field, FormDialog, Opens } from './forms';
import { Figures, PreviewState, into, usePreview } from './preview';
import { TopicUsers } from './topicusers';
import { mayOn } from '../login';

interface Setting {
  name: string;
  text: string | null;
  default: boolean;
  default_text: string | null;
  documentation: string;
}
interface Change {
  name: string;
  from_text: string | null;
  to_text: string | null;
  was_default: boolean;
  is_default: boolean;
  removes_records: boolean;
}

const common = ['retention.ms', 'retention.bytes', 'cleanup.policy', 'min.insync.replicas', 'max.message.bytes'];
/** The settings that are always shown, and the others. */
const split = (all: Setting[]) => [
  [...common.flatMap((name) => all.filter((s) => s.name === name)), ...all.filter((s) => !s.default && !isCommon(s))],
  all.filter((s) => s.default && !isCommon(s)),
];
const isCommon = (s: Setting) => common.includes(s.name);
const ownText = (s: Setting) => (s.default ? '' : (s.text ?? ''));

const Value = ({ text, inherited }: { text: string | null; inherited: boolean }) => (
  <>
    {text ?? unknown}
    {inherited && <small> {t('defaultValue')}</small>}
  </>
);

function SettingsDialog({ topic, onClose }: { topic: string; onClose: () => void }) {
  const path = api`/v1/topics/${topic}/settings`;
  const loaded = usePreview<{ settings: Setting[] }>(path);
  const all = loaded.answer?.settings ?? [];
  const [typed, setTyped] = useState<Record<string, string>>({});
  const edited = all.filter((s) => (typed[s.name]?.trim() ?? ownText(s)) !== ownText(s)).map((s) => s.name);
  const edit = {
    set: Object.fromEntries(edited.filter((name) => typed[name].trim()).map((name) => [name, typed[name].trim()])),
    unset: edited.filter((name) => !typed[name].trim()),
  };
  const preview = usePreview<{ changes: Change[] }>(edited.length ? path + '/preview' : '', edit);
  const changes = preview.answer?.changes ?? [];
  const removes = changes.some((c) => c.removes_records);
  const [first, others] = split(all).map((settings) => (
    <div key="fields" class="setting-fields">
      {settings.map((s) => (
        <Field key={s.name} label={s.name}>
          <input
            class="field"
            title={s.documentation}
            value={typed[s.name] ?? ownText(s)}
            placeholder={s.default_text ?? ''}
            spellcheck={false}
            onInput={into((value) => setTyped({ ...typed, [s.name]: value }))}
          />
        </Field>
      ))}
    </div>
  ));
  return (
    <FormDialog
      title={t('topicSettingsTitle', { topic })}
      submit={t('applySettings')}
      wide
      danger={removes}
      disabled={!changes.length}
      onSubmit={() => change('POST', path, edit)}
      onClose={onClose}
    >
      <p class="muted">{t('topicSettingsHint')}</p>
      <PreviewState of={loaded} />
      {first}
      <details class="other-settings">
        <summary>{t('furtherSettings')}</summary>
        {others}
      </details>
      <PreviewState of={preview} />
      {changes.length > 0 && (
        <Figures
          label={t('settingChanges')}
          texts={3}
          head={[t('settingChanges'), t('valueBefore'), t('valueAfter')]}
          rows={changes.map((c) => [
            c.name,
            <Value key="from" text={c.from_text} inherited={c.was_default} />,
            <b key="to">
              <Value text={c.to_text} inherited={c.is_default} />
            </b>,
          ])}
        />
      )}
      {removes && <p class="notice">{t('settingsRemoveRecords')}</p>}
      {removes && <TopicUsers topic={topic} affected />}
    </FormDialog>
  );
}

export function TopicSettings({ topic }: { topic: TopicView }) {
  const [edits, setEdits] = useState(0);
  // The channel tells when somebody else changes the common settings.
  const known = [topic.retention_ms, topic.retention_bytes, topic.cleanup_policy, topic.min_insync_replicas];
  const loaded = usePreview<{ settings: Setting[] }>(api`/v1/topics/${topic.name}/settings`, undefined, [edits, known]);
  const dialog = (close: () => void) => (
    <SettingsDialog
      topic={topic.name}
      onClose={() => {
        close();
        setEdits(edits + 1);
      }}
    />
  );
  return (
    <Panel
      title={t('topicSettings')}
      side={!topic.internal && mayOn(topic, 'AlterConfigs') && <Opens label={t('changeSettings')} dialog={dialog} />}
    >
      <PreviewState of={loaded} />
      {loaded.error && (
        <button class="quiet" onClick={() => setEdits(edits + 1)}>
          {t('tryAgain')}
        </button>
      )}
      <dl class="setting-list">
        {split(loaded.answer?.settings ?? [])[0].map((s) => (
          <div key={s.name} title={s.documentation}>
            <dt>{s.name}</dt>
            <dd>
              <Value text={s.text} inherited={s.default} />
            </dd>
          </div>
        ))}
      </dl>
    </Panel>
  );
}
