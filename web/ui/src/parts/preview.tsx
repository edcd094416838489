// What an action would do, asked of the node while its dialog is open.
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { change, read } from '../request';
import { t } from '../strings';
import { Failure } from './forms';

export interface Preview<T> {
  answer?: T;
  error?: string;
  waiting?: boolean;
}

/**
 * The answer to a GET or, with a body, to a POST; without a path nothing is asked. An answer to an earlier request is
 * never returned, so a dialog applies only what it shows. Another `turn` asks again.
 */
export function usePreview<T>(path: string, body?: object, turn?: unknown): Preview<T> {
  const key = JSON.stringify([path, body, turn]);
  const [last, setLast] = useState<Preview<T> & { key?: string }>({});
  useEffect(() => {
    let current = true;
    const settle = (outcome: Preview<T>) => current && setLast({ key, ...outcome });
    const ask = () =>
      (body ? change<T>('POST', path, body) : read<T>(path)).then(
        (answer) => settle({ answer }),
        (error: Error) => settle({ error: error.message }),
      );
    // Somebody may still be typing.
    const timer = path ? window.setTimeout(ask, body && last.key ? 300 : 0) : 0;
    return () => {
      current = false;
      window.clearTimeout(timer);
    };
  }, [key]);
  return last.key === key ? last : { waiting: !!path };
}

export const PreviewState = ({ of }: { of: Preview<unknown> }) =>
  of.waiting ? <p class="muted">{t('previewWaiting')}</p> : <Failure text={of.error ?? ''} />;

/** A small table whose first `texts` columns are text, and the others numbers. */
export function Figures(props: { label: string; head: string[]; rows: ComponentChildren[][]; texts?: number }) {
  const kind = (i: number) => (i < (props.texts ?? 1) ? '' : 'n');
  return (
    <div class="scroll figures-table" tabIndex={0} role="region" aria-label={props.label}>
      <table>
        <thead>
          <tr>
            {props.head.map((title, i) => (
              <th key={i} class={kind(i)}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {props.rows.map((row, r) => (
            <tr key={r}>
              {row.map((cell, i) => (
                <td key={i} class={kind(i)}>
                  {cell}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** For `onInput` of a text field or a select. */
export const into = (set: (value: string) => void) => (event: Event) => set((event.target as HTMLInputElement).value);
