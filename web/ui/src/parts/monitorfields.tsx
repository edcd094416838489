// The fields of the form "Monitor this topic".
import { useId, useState } from 'preact/hooks';
import { duration } from '../fmt';
import { isShare, lacksColumn, noAlert, type Choices, type ColumnAlert, type MonitorDraft } from '../monitor';
import { t, type Key } from '../strings';
import { ConditionFields } from './alerton';
import { Field } from './forms';
import { into } from './preview';

const usualWindowsMs = [10_000, 60_000, 300_000, 3_600_000];

export interface PartProps {
  choices: Choices;
  choose: (changes: Partial<Choices>) => void;
  /** The last draft that the node has accepted. */
  known?: MonitorDraft;
}

/** It is typed while the node has not said what there is to choose. */
function Choice(props: { label: Key; none: Key; names?: string[]; value: string; onChange: (name: string) => void }) {
  const { names, value, onChange } = props;
  return (
    <Field label={t(props.label)}>
      {names ? (
        <select value={value} onChange={into(onChange)}>
          <option value="">{t(props.none)}</option>
          {[...new Set([...names, value])].filter(Boolean).map((name) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
      ) : (
        <input class="field" value={value} placeholder={t(props.none)} onChange={into(onChange)} />
      )}
    </Field>
  );
}

/** All fields, those of this kind first. */
const fieldNames = (known: MonitorDraft | undefined, kind: string) =>
  known && [...known.fields].sort((a, b) => +(b.kind === kind) - +(a.kind === kind)).map((field) => field.name);

function Keys({ choices: { by }, choose, known }: PartProps) {
  const listId = useId();
  // A key stays in sight when it is switched off.
  const [added, setAdded] = useState(by);
  const [typed, setTyped] = useState('');
  const offered = [...new Set([...(known?.suggested.by ?? []), ...added, ...by])];
  const toggle = (name: string) => choose({ by: by.includes(name) ? by.filter((key) => key !== name) : [...by, name] });
  const add = (name: string) => {
    setTyped('');
    if (!name || by.includes(name)) return;
    setAdded([...added, name]);
    toggle(name);
  };
  const addOnEnter = (event: KeyboardEvent) => {
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault(); // or the form is sent
    add(typed);
  };
  return (
    <fieldset class="monitor-keys">
      <legend>{t('monitorBy')}</legend>
      {offered.map((name) => (
        <label class="check" key={name} title={known?.fields.find((field) => field.name === name)?.example}>
          <input type="checkbox" checked={by.includes(name)} onChange={() => toggle(name)} />
          {name}
        </label>
      ))}
      <input
        class="field"
        type="text"
        list={listId}
        value={typed}
        placeholder={t('monitorOtherKey')}
        aria-label={t('monitorOtherKey')}
        autocomplete="off"
        spellcheck={false}
        onInput={into(setTyped)}
        onChange={into(add)}
        onKeyDown={addOnEnter}
      />
      <datalist id={listId}>
        {fieldNames(known, 'text')?.map((name) => !offered.includes(name) && <option key={name} value={name} />)}
      </datalist>
    </fieldset>
  );
}

export function Figures(props: PartProps) {
  const { choices, choose, known } = props;
  return (
    <>
      <Keys {...props} />
      <div class="form-row monitor-figures">
        <Choice
          label="monitorValue"
          none="monitorNoValue"
          names={fieldNames(known, 'number')}
          value={choices.value}
          onChange={(value) => choose({ value })}
        />
        <Field label={t('monitorError')}>
          <input
            class="field code"
            value={choices.error}
            title={choices.error}
            placeholder={t('monitorErrorHint')}
            spellcheck={false}
            onInput={into((error) => choose({ error }))}
          />
        </Field>
      </div>
    </>
  );
}

export function Alerts({ choices, choose, known }: PartProps) {
  const exists = (column: string) => !lacksColumn(choices, column, known);
  // An alert whose column is gone comes back with it.
  const shown = choices.alerts.filter((alert) => exists(alert.column));
  const replace = (old: ColumnAlert, next: ColumnAlert) => {
    const alerts = shown.length ? choices.alerts.map((alert) => (alert === old ? next : alert)) : [next];
    choose({ alerts: alerts.filter((alert) => alert !== next || next.column) });
  };
  return (
    <>
      {(shown.length ? shown : [noAlert]).map((alert, i) => (
        <div class="form-row monitor-alert" key={i}>
          <Choice
            label="monitorAlert"
            none="monitorNoAlert"
            names={known?.possible_columns.map(({ name }) => name).filter(exists) ?? []}
            value={alert.column}
            onChange={(column) => replace(alert, { ...noAlert, column })}
          />
          {alert.column && (
            <ConditionFields
              value={alert}
              percent={isShare(alert.column)}
              onChange={(condition) => replace(alert, { ...alert, ...condition })}
            />
          )}
        </div>
      ))}
      <div class="monitor-more-alerts">
        <label class="check">
          <input type="checkbox" checked={choices.silence} onChange={() => choose({ silence: !choices.silence })} />
          {t('monitorSilence')}
        </label>
        {shown.at(-1)?.column && (
          <button type="button" class="quiet" onClick={() => choose({ alerts: [...choices.alerts, { ...noAlert }] })}>
            {t('monitorAddAlert')}
          </button>
        )}
      </div>
    </>
  );
}

export function NameAndTime({ choices, choose, known }: PartProps) {
  const [windowsMs] = useState([...new Set([...usualWindowsMs, choices.window_ms])].sort((a, b) => a - b));
  return (
    <div class="form-row">
      <Field label={t('jobName')}>
        <input
          class="field"
          value={choices.name}
          placeholder={known?.name}
          onInput={into((name) => choose({ name }))}
        />
      </Field>
      <Field label={t('monitorWindow')}>
        <select value={choices.window_ms} onChange={into((ms) => choose({ window_ms: Number(ms) }))}>
          {windowsMs.map((ms) => (
            <option key={ms} value={ms}>
              {duration(ms)}
            </option>
          ))}
        </select>
      </Field>
      <Choice
        label="monitorTime"
        none="monitorInferred"
        names={fieldNames(known, 'time')}
        value={choices.time}
        onChange={(time) => choose({ time })}
      />
      <Field label={t('monitorZone')}>
        <input
          class="field"
          value={choices.zone}
          placeholder={t('monitorInferred')}
          onInput={into((zone) => choose({ zone }))}
        />
      </Field>
    </div>
  );
}
