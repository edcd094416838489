// Small things every page uses.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { isInternalRoutine } from '../events';
import { moment } from '../fmt';
import { diskCrit, diskWarn, type Level } from '../headline';
import { limited } from '../login';
import { chinese, t, word, type Key } from '../strings';
import type { EventView, PartitionState } from '../types';

export type { Level };

// One shape per level, so that the colour is never alone.
const shapes: Record<Level, ComponentChildren> = {
  ok: (
    <>
      <circle cx="8" cy="8" r="7" class="fill" />
      <path d="M4.800 8.200l2.200 2.200 4.200-4.600" class="ink" />
    </>
  ),
  warn: (
    <>
      <path d="M8 1.200l7 12.900H1z" class="fill" />
      <path d="M8 5.800v4M8 12v.1" class="ink" />
    </>
  ),
  crit: (
    <>
      <path d="M5 1h6l4 4v6l-4 4H5l-4-4V5z" class="fill" />
      <path d="M5.600 5.600l4.800 4.800M10.400 5.600l-4.800 4.800" class="ink" />
    </>
  ),
  idle: <circle cx="8" cy="8" r="6" class="ring" />,
};
export const Icon = ({ level }: { level: Level }) => (
  <svg class={`icon ${level}`} viewBox="0 0 16 16" aria-hidden="true">
    {shapes[level]}
  </svg>
);

export function Tag({ level, children }: { level: Level; children: ComponentChildren }) {
  return (
    <span class={`tag ${level}`}>
      <Icon level={level} />
      {children}
    </span>
  );
}

export const stateLevel: Record<PartitionState, Level> = { o: 'ok', v: 'idle', u: 'warn', m: 'crit', l: 'crit' };
export const stateText: Record<PartitionState, Key> = {
  o: 'inSync',
  v: 'partitionMoving',
  u: 'underReplicated',
  m: 'belowMin',
  l: 'noLeader',
};

export function Panel({
  title,
  side,
  children,
  class: extra = '',
}: {
  title: ComponentChildren;
  side?: ComponentChildren;
  children: ComponentChildren;
  class?: string;
}) {
  return (
    <section class={`panel ${extra}`}>
      <header>
        <h2>{title}</h2>
        {side && <div class="side">{side}</div>}
      </header>
      {children}
    </section>
  );
}

/** A sentence of the server, in which `commands and names` stand between backticks. */
export const Prose = ({ text }: { text: string }) => (
  <>{text.split('`').map((part, i, all) => (i % 2 && i < all.length - 1 ? <code key={i}>{part}</code> : part))}</>
);

export function CopyButton({ text, label }: { text: () => string; label?: string }) {
  const [done, setDone] = useState(false);
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text());
    } catch {
      return;
    }
    setDone(true);
    setTimeout(() => setDone(false), 1500);
  };
  return (
    <button class="quiet" onClick={copy}>
      {done ? t('copied') : (label ?? t('copy'))}
    </button>
  );
}

/** Never an empty page: what to type so that something appears. */
export function Empty({ title, text, commands }: { title: string; text: string; commands: string[] }) {
  return (
    <div class="empty">
      <svg viewBox="0 0 96 40" aria-hidden="true">
        <path d="M2 14c9 0 9 6 18 6s9-6 18-6 9 0 9 0v22" />
        <path d="M47 14h8c14 0 8 20 22 20h17M2 36h92" class="b" />
      </svg>
      <h2>{title}</h2>
      <p>{text}</p>
      {commands.filter(Boolean).map((c) => (
        <div class="command" key={c}>
          <code>{c}</code>
          <CopyButton text={() => c} />
        </div>
      ))}
    </div>
  );
}

/** Until the first message of a channel has come. */
export const Waiting = () => <p class="muted pad waiting">{t('waiting')}</p>;

/** In place of what may be missing, or may exist although it is not shown. */
export const Incomplete = () => <p class="notice">{t('incomplete')}</p>;

/** Says why something is left out for this user. */
export const AccessNote = ({ text }: { text: Key }) => <p class="access-note">{t(text)}</p>;

/** The page of something that is not there (any more). */
export function Missing({ what, name, all, href }: { what: string; name: string; all: string; href: string }) {
  return (
    <div class="missing">
      <h1>{t(limited.value ? 'notFoundOrHidden' : 'notFound', { what: what.toLowerCase(), name })}</h1>
      <p>
        <a href={href}>{t('backTo', { what: all.toLowerCase() })}</a>
      </p>
    </div>
  );
}

const eventLevel: Record<string, Level> = {
  isr_shrink: 'warn',
  node_down: 'crit',
  quorum_lost: 'crit',
  log_dir_offline: 'crit',
  replica_damaged: 'warn',
  problem: 'warn',
  alert: 'warn',
  isr_expand: 'ok',
  node_up: 'ok',
};
export function Events({ events }: { events: EventView[] }) {
  if (!events.length) return <p class="muted pad">{t('noEvents')}</p>;
  return (
    <ol class="events" tabIndex={0} aria-label={t('events')}>
      {events.map((e) => (
        <li key={e.seq} class={levelOfEvent(e)}>
          <time dateTime={new Date(e.time_ms).toISOString()}>{moment(e.time_ms)}</time>
          <Icon level={levelOfEvent(e)} />
          <span title={eventText(e)}>
            <span class="sr">{word(`ev_${e.kind}`)}: </span>
            <Prose text={eventText(e)} />
          </span>
        </li>
      ))}
    </ol>
  );
}
export const eventText = (e: EventView) => chinese()?.eventInChinese(e) ?? e.text;
const stateLevels: Record<string, Level> = {
  failed: 'crit',
  recovered: 'ok',
  stopped: 'warn',
  removed: 'idle',
  ended: 'ok',
  resolved: 'ok',
  passed: 'ok',
};
/** A new leader is routine. If a failure was its cause, that has an event of its own. */
export const levelOfEvent = (e: EventView): Level =>
  (e.kind === 'leader_change' && e.node === null ? 'warn' : undefined) ??
  stateLevels[e.state] ??
  (e.severity === 'critical' ? 'crit' : e.severity === 'info' ? 'idle' : (eventLevel[e.kind] ?? 'idle'));
/** Newest first. */
export const newest = (events: EventView[], count: number, internal = false) =>
  events
    .filter((e) => internal || !isInternalRoutine(e))
    .sort((a, b) => b.time_ms - a.time_ms || b.seq - a.seq)
    .slice(0, count);

/** How full a disk is. */
export function Meter({ value, of, label }: { value: number | null; of: number | null; label: string }) {
  const ratio = value !== null && of ? Math.min(1, value / of) : 0;
  return (
    <div class="meter" role="img" aria-label={label}>
      <i
        style={{ transform: `scaleX(${ratio})` }}
        class={ratio >= diskCrit ? 'crit' : ratio >= diskWarn ? 'warn' : ''}
      />
    </div>
  );
}
