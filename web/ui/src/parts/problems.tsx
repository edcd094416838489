// The problems that the server has found: what, since when, whom they block, and the next step.
import { moment } from '../fmt';
import { levelOfProblem } from '../headline';
import { api, change } from '../request';
import { nodeTime } from '../status';
import { chinese, t, word } from '../strings';
import type { ProblemView } from '../types';
import { CopyButton, Icon, Prose } from './bits';
import { Action, DirectButton } from './forms';
import { MuteButton, UnmuteButton, mayMute, muteText } from './mutes';

export const problemText = (problem: ProblemView) => chinese()?.problemInChinese(problem) ?? problem.message;

/** Nothing for a problem whose button is a link: its sentence is that link. */
function StepButton({ problem }: { problem: ProblemView }) {
  const { label, method, path, body, destructive } = problem.button;
  if (!method) return null;
  const name = word(`step_${label}`);
  const act = () => change(method as 'POST' | 'DELETE', path, body ?? {});
  if (!destructive) return <DirectButton label={name} act={act} />;
  return (
    <Action label={name} title={name} submit={name} danger onSubmit={act}>
      <p>
        <Prose text={problemText(problem)} />
      </p>
      <p class="notice">{word(`step_${label}_effect`)}</p>
    </Action>
  );
}

/** A note changes no status, so there is nothing to mute. */
export const ProblemActions = ({ problem, onlyMute }: { problem: ProblemView; onlyMute?: boolean }) => (
  <>
    {!onlyMute && <StepButton problem={problem} />}
    {mayMute() && problem.muted && <UnmuteButton of={problem} />}
    {mayMute() && problem.severity !== 'info' && <MuteButton problem={problem} text={problemText(problem)} />}
  </>
);

/** The page Alerts shows all that this command prints. */
const listsAlerts = 'weir alert ls';

export const NextStep = ({ problem, acts }: { problem: ProblemView; acts: boolean }) => (
  <div class="step">
    {problem.next === listsAlerts ? (
      <a class="control" href="/alerts">
        {t('showAlerts')}
      </a>
    ) : (
      <div class="command">
        <code>{problem.next}</code>
        <CopyButton text={() => problem.next} />
      </div>
    )}
    {acts && <ProblemActions problem={problem} />}
  </div>
);

interface ListProps {
  problems: ProblemView[];
  /** What users notice of them. */
  effect?: string;
  /** Whether the buttons of a problem are offered. By default, all are. */
  acts?: (problem: ProblemView) => boolean;
  /** Called when one of the links is followed. */
  onLeave?: () => void;
}

export const ProblemList = ({ problems, effect, acts, onLeave }: ListProps) => (
  <ul class="problems" aria-label={t('problemList')}>
    {problems.map((p, i) => (
      <li key={`${p.kind}/${p.subject}`} data-kind={p.kind}>
        <Icon level={levelOfProblem(p)} />
        <div>
          <a class="what" href={p.link} onClick={onLeave}>
            <Prose text={problemText(p)} />
          </a>
          <p class="muted">
            {p.muted && <span class="mark soft">{muteText(p.muted)}</span>}
            {p.worse_than_muted && <span class="mark">{t('muteOutgrown')}</span>}
            {i === 0 && effect && <span>{effect}</span>}
            <span>{t('problemSince', { t: moment(p.since_ms, nodeTime()) })}</span>
            {p.blocks.length > 0 && <span>{t('problemBlocks')}</span>}
            {p.blocks.map(({ kind, name }) => (
              <a key={kind + name} href={api`/${kind}s/${name}`} onClick={onLeave}>
                {word(kind)} {name}
              </a>
            ))}
          </p>
          <NextStep problem={p} acts={acts?.(p) ?? true} />
        </div>
      </li>
    ))}
  </ul>
);
