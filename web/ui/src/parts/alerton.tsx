// "Alert on this": a form that makes a rule of what a chart shows.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { rulesOf } from '../alerts';
import { timeUnits } from '../fmt';
import { makeJobOf } from '../jobdetails';
import { may } from '../login';
import {
  comparison,
  fileNameOf,
  ruleFile,
  ruleNameOf,
  summaryParts,
  unusedName,
  type Condition,
  type Subject,
} from '../newrule';
import { rulePoll, usePoll } from '../poll';
import { t } from '../strings';
import { Prose } from './bits';
import { Dialog, Field, FormDialog } from './forms';
import { into } from './preview';
import { absent, postRules, readFiles } from './rulefiles';

const holdTimes = ['1m', '5m', '15m', '1h'];

export function ConditionFields(props: { value: Condition; percent?: boolean; onChange: (next: Condition) => void }) {
  const { value, onChange } = props;
  return (
    <>
      <Field label={t('alertSide')}>
        <select value={value.sign} onChange={into((sign) => onChange({ ...value, sign: sign as Condition['sign'] }))}>
          <option value=">">{t('alertAbove')}</option>
          <option value="<">{t('alertBelow')}</option>
        </select>
      </Field>
      <Field label={t('alertThreshold') + (props.percent ? ' (%)' : '')}>
        <input
          class="field"
          type="number"
          step="any"
          required
          autofocus
          value={value.threshold}
          onInput={into((threshold) => onChange({ ...value, threshold }))}
        />
      </Field>
    </>
  );
}

function Saved({ name, warnings, onClose }: { name: string; warnings: string[]; onClose: () => void }) {
  return (
    <Dialog title={t('alertOnThis')} onClose={onClose}>
      <div class="form">
        <p role="status">{t('alertSaved', { name })}</p>
        {warnings.map((text) => (
          <p class="notice" key={text}>
            <Prose text={text} />
          </p>
        ))}
        <div class="form-end">
          <a class="control" href="/alerts">
            {t('showAlerts')}
          </a>
          <button class="control primary" autofocus onClick={onClose}>
            {t('close')}
          </button>
        </div>
      </div>
    </Dialog>
  );
}

function RuleDialog({ subjects, onClose }: { subjects: Subject[]; onClose: () => void }) {
  const groups = usePoll(rulePoll);
  const [line, setLine] = useState(0);
  const [condition, setCondition] = useState<Condition>({ sign: '>', threshold: '' });
  const [saved, setSaved] = useState<{ name: string; warnings: string[] }>();
  if (saved) return <Saved {...saved} onClose={onClose} />;
  const subject = subjects[line];
  const taken = groups ? rulesOf(groups).map((rule) => rule.name) : [];
  const usualName = unusedName(ruleNameOf(subject.expr, condition.sign), taken);
  const save = async ({ name: typed, holdsFor }: Record<string, string>) => {
    const name = typed.trim() || usualName;
    const files = await readFiles();
    // Rules of the same name would share their alerts.
    if (files.some((file) => file.rules?.some((rule) => rule.name === name)))
      throw new Error(t('alertNameTaken', { name }));
    const fileName = fileNameOf(
      name,
      files.map((file) => file.name),
    );
    const summary = t(
      condition.sign === '>' ? 'alertSummaryAbove' : 'alertSummaryBelow',
      summaryParts(subject, condition),
    );
    const text = ruleFile({ name, expr: comparison(subject, condition), holdsFor, summary });
    const { warnings = [] } = await postRules(absent(fileName), text, false);
    setSaved({ name, warnings });
    void rulePoll.ask();
    return false;
  };
  return (
    <FormDialog
      title={t('alertOn', { title: subject.title })}
      submit={t('alertSave')}
      onSubmit={save}
      onClose={onClose}
    >
      {subjects.length > 1 && (
        <Field label={t('alertLine')}>
          <select value={line} onChange={into((k) => setLine(Number(k)))}>
            {subjects.map(({ title }, k) => (
              <option key={title} value={k}>
                {title}
              </option>
            ))}
          </select>
        </Field>
      )}
      <div class="form-row">
        <ConditionFields value={condition} percent={subject.percent} onChange={setCondition} />
        <Field label={t('alertFor')}>
          <select name="holdsFor">
            <option value="">{t('alertAtOnce')}</option>
            {holdTimes.map((time) => (
              <option key={time} value={time}>
                {t('alertAfter', { t: timeUnits(time) })}
              </option>
            ))}
          </select>
        </Field>
      </div>
      <Field label={t('alertName')}>
        <input class="field" name="name" placeholder={usualName} autocomplete="off" />
      </Field>
      <code class="rule-text">
        {condition.threshold ? comparison(subject, condition) : `${subject.expr} ${condition.sign} …`}
      </code>
    </FormDialog>
  );
}

/** What a chart shows: a subject, or one for each of its lines, or the rows of a SELECT. */
export type Watchable = Subject[] | { select: string };

/** The dialog has to be placed outside the chart, whose styles would reach into it. */
export function useAlertOn(what: Watchable | undefined): { button?: ComponentChildren; dialog?: ComponentChildren } {
  const [open, setOpen] = useState(false);
  if (!what || !may('Alter weir:rules')) return {};
  const close = () => setOpen(false);
  const button = (
    <button class="quiet alert-on" title={t('alertOnThis')} aria-label={t('alertOnThis')} onClick={() => setOpen(true)}>
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <path d="M2.500 12h11L12 9.500v-3a4 4 0 00-8 0v3zM6.500 14.300h3" />
      </svg>
      <span>{t('alertOnThis')}</span>
    </button>
  );
  if (!open) return { button };
  if (Array.isArray(what)) return { button, dialog: <RuleDialog subjects={what} onClose={close} /> };
  const dialog = (
    <FormDialog
      title={t('alertOnThis')}
      submit={t('makeAJob')}
      disabled={!may('Alter weir:jobs')}
      onSubmit={() => makeJobOf(what.select)}
      onClose={close}
    >
      <p>{t('alertNeedsJob')}</p>
    </FormDialog>
  );
  return { button, dialog };
}
