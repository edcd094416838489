// Incidents: the causes by name, what users notice, the next steps, and the consequences folded under them.
import { duration, sentences } from '../fmt';
import type { Incident, Problem } from '../headline';
import { route } from '../router';
import { nodeTime } from '../status';
import { chinese, t } from '../strings';
import type { MuteView, ProblemView } from '../types';
import { Icon, Prose } from './bits';
import { UnmuteButton, mayMute, muteText } from './mutes';
import { NextStep, ProblemList, problemText } from './problems';

export const wallCausesMax = 3;
const alsoMax = 3;

/** Empty for an alert, whose own summary says what users notice. */
const effectText = ({ effect, headline }: Incident) =>
  effect === 'alert' ? '' : (chinese()?.effectsZh[effect] ?? headline);

/** A longer headline is set smaller. */
export const longHeadline = 70;

/** The first sentence of the first cause, which names its thing; those of the next causes, too, if all are short. */
export function headlineOf({ incident, found, key, values }: Problem): string {
  if (!found) return t(key!, values && 'ago' in values ? { ...values, ago: duration(Number(values.ago)) } : values);
  const causes = incident?.causes.slice(0, wallCausesMax) ?? [found];
  const all = [...new Set(causes.map((p) => sentences(problemText(p))[0]))];
  return all.join(' ').length > longHeadline ? all[0] : all.join(' ');
}

/** Below the wall's headline. A wall display has no mouse, so this also names the `others`. */
export function WallIncident({ incident, others }: { incident: Incident; others: Problem[] }) {
  const also = others.filter((p) => p.incident).slice(0, alsoMax);
  const age = nodeTime() - (incident.since_ms ?? Infinity);
  // The headline has said the first sentence of a single cause.
  const said = incident.causes.length === 1;
  return (
    <>
      {age >= 10_000 && <span class="lasted">{t('forTime', { t: duration(age) })}</span>}
      {effectText(incident) && <strong class="effect">{effectText(incident)}</strong>}
      <div class="causes">
        {incident.causes.slice(0, wallCausesMax).map((p) => {
          const text = said ? sentences(problemText(p))[1] : problemText(p);
          return (
            <div key={`${p.kind}/${p.subject}`}>
              {text && (
                <a href={p.link}>
                  <Prose text={text} />
                </a>
              )}
              <NextStep problem={p} acts />
            </div>
          );
        })}
      </div>
      {also.length > 0 && (
        <ul class="also" aria-label={t('incidentAlso')}>
          {also.map((p, i) => (
            <li key={p.incident!.id} title={headlineOf(p)}>
              {i === 0 && <b>{t('incidentAlso')} </b>}
              <Prose text={headlineOf(p)} />
            </li>
          ))}
        </ul>
      )}
    </>
  );
}

interface ListProps {
  problems: Problem[];
  mutes: MuteView[];
  acts: (problem: ProblemView) => boolean;
  onLeave: () => void;
}

export function IncidentList({ problems, mutes, ...each }: ListProps) {
  const single = problems.flatMap((p) => (!p.incident && p.found) || []);
  const notes = single.filter((p) => !p.muted);
  const muted = single.filter((p) => p.muted);
  const unused = mutes.filter((m) => !muted.some((p) => p.kind === m.kind && p.subject === m.subject));
  return (
    <div class="incidents">
      {problems.map(
        ({ incident, level }, i) =>
          incident && (
            <section key={incident.id} class={level}>
              <ProblemList problems={incident.causes} effect={effectText(incident)} {...each} />
              {incident.consequences.length > 0 && (
                <details open={i === 0}>
                  <summary>{t('incidentConsequences', { n: incident.consequences.length })}</summary>
                  <ProblemList problems={incident.consequences} {...each} />
                </details>
              )}
            </section>
          ),
      )}
      {notes.length > 0 && (
        <section>
          <ProblemList problems={notes} {...each} />
        </section>
      )}
      {mutes.length > 0 && (
        <section class="mutes">
          <h2>{t('mutes')}</h2>
          {muted.length > 0 && <ProblemList problems={muted} {...each} />}
          {unused.length > 0 && (
            <ul class="problems">
              {unused.map((mute) => (
                <li key={`${mute.kind}/${mute.subject}`}>
                  <Icon level="idle" />
                  <div>
                    <code>
                      {mute.kind} {mute.subject}
                    </code>
                    <p class="muted">{muteText(mute)}</p>
                    {route.value.page === 'wall' && mayMute() && <UnmuteButton of={mute} />}
                  </div>
                </li>
              ))}
            </ul>
          )}
        </section>
      )}
    </div>
  );
}
