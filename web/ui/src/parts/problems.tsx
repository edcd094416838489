// The problems that the server has found: what, since when, whom they block, and the next step.
import { duration, fill, int, moment } from '../fmt';
import { levelOfProblem } from '../headline';
import { api, change } from '../request';
import { nodeTime } from '../status';
import { language, t, word } from '../strings';
import { problemsZh } from '../strings/health';
import type { ProblemView } from '../types';
import { CopyButton, Icon, Prose } from './bits';
import { Failure, FormDialog, Opens, useAction } from './forms';

/** The server's message; in Chinese, a text made of its values. */
export function problemText({ kind, message, values }: ProblemView): string {
  if (language.value !== 'zh' || !(kind in problemsZh)) return message;
  const shown = Object.entries(values).map(([name, value]) => [
    name,
    name.endsWith('_ms') ? duration(Number(value)) : name === 'records' ? int(Number(value)) : value,
  ]);
  const text = fill(problemsZh[kind], Object.fromEntries(shown));
  return values.uncommitted ? text + t('lagUncommitted', { n: int(Number(values.uncommitted)) }) : text;
}

/** Nothing for a problem whose button is a link: its sentence is that link. */
export function ProblemButton({ problem }: { problem: ProblemView }) {
  const { label, method, path, body, destructive } = problem.button;
  const { busy, error, run } = useAction();
  if (!method) return null;
  const name = word(`step_${label}`);
  const act = () => change(method as 'POST' | 'DELETE', path, body ?? {});
  if (!destructive)
    return (
      <>
        <button class="control" disabled={busy} onClick={() => run(act)}>
          {name}
        </button>
        <Failure text={error} />
      </>
    );
  const ask = (close: () => void) => (
    <FormDialog title={name} submit={name} danger onSubmit={act} onClose={close}>
      <p>
        <Prose text={problemText(problem)} />
      </p>
      <p class="notice">{word(`step_${label}_effect`)}</p>
    </FormDialog>
  );
  return <Opens label={name} dialog={ask} />;
}

export const NextStep = ({ problem }: { problem: ProblemView }) => (
  <div class="step">
    <div class="command">
      <code>{problem.next}</code>
      <CopyButton text={() => problem.next} />
    </div>
    <ProblemButton problem={problem} />
  </div>
);

/** `onLeave` is called when one of its links is followed. */
export const ProblemList = ({ problems, onLeave }: { problems: ProblemView[]; onLeave?: () => void }) => (
  <ul class="problems" aria-label={t('problemList')}>
    {problems.map((p) => (
      <li key={`${p.kind}/${p.subject}`} data-kind={p.kind}>
        <Icon level={levelOfProblem(p)} />
        <div>
          <a class="what" href={p.link} onClick={onLeave}>
            <Prose text={problemText(p)} />
          </a>
          <p class="muted">
            <span>{t('problemSince', { t: moment(p.since_ms, nodeTime()) })}</span>
            {p.blocks.length > 0 && <span>{t('problemBlocks')}</span>}
            {p.blocks.map(({ kind, name }) => (
              <a key={kind + name} href={api`/${kind}s/${name}`} onClick={onLeave}>
                {word(kind)} {name}
              </a>
            ))}
          </p>
          <NextStep problem={p} />
        </div>
      </li>
    ))}
  </ul>
);
