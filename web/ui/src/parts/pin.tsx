// Pins a query to the wall, and edits a panel.
import { useState } from 'preact/hooks';
import { Poll } from '../poll';
import { wallRanges } from '../ranges';
import { api, change, read } from '../request';
import { rangeText, t } from '../strings';
import type { Language } from './code';
import { Field, FormDialog } from './forms';

export interface PanelView {
  id: string;
  title: string;
  language: Language;
  query: string;
  /** Empty: that of the wall. */
  range: string;
}
export const panelPoll = new Poll<{ panels: PanelView[] }>('/v1/panels');

/** Also on a paused wall, one sees what one has changed. */
export async function changePanel(method: 'POST' | 'DELETE', path: string, body?: object) {
  await change(method, '/v1/panels' + path, body);
  panelPoll.answer.value = await read<{ panels: PanelView[] }>('/v1/panels').catch(() => panelPoll.answer.peek());
}

/** A panel without an id is a new one. */
export function PanelDialog(props: { panel: Partial<PanelView>; onClose: () => void; onSaved?: () => void }) {
  const [panel] = useState(props.panel);
  const [ids] = useState(() => panelPoll.answer.peek()?.panels.map((p) => p.id) ?? []);
  const place = ids.indexOf(panel.id ?? '') + 1;
  const [range, setRange] = useState(panel.range ?? '');
  const [position, setPosition] = useState(place);
  const save = async ({ title, query }: Record<string, string>) => {
    const path = panel.id ? api`/${panel.id}` : '';
    const language = query === panel.query ? panel.language : undefined;
    await changePanel('POST', path, { title, query, range, language });
    if (position !== place) await changePanel('POST', path + '/move', { position });
    props.onSaved?.();
  };
  return (
    <FormDialog
      wide
      title={t(panel.id ? 'panelEditTitle' : 'panelPin')}
      submit={t(panel.id ? 'panelSave' : 'panelPinIt')}
      onSubmit={save}
      onClose={props.onClose}
    >
      <Field label={t('panelTitle')}>
        <input class="field" name="title" defaultValue={panel.title} placeholder={t('panelTitleHint')} />
      </Field>
      <Field label={t('panelQuery')}>
        <textarea class="field code" name="query" rows={5} defaultValue={panel.query} spellcheck={false} required />
      </Field>
      <div class="form-row">
        <Field label={t('range')}>
          <select value={range} onChange={(e) => setRange(e.currentTarget.value)}>
            {[...new Set(['', ...wallRanges, range])].map((r) => (
              <option key={r} value={r}>
                {r === 'all' ? t('panelAllRecords') : rangeText(r) || t('panelWallRange')}
              </option>
            ))}
          </select>
        </Field>
        {place > 0 && (
          <Field label={t('panelPosition')}>
            <select value={position} onChange={(e) => setPosition(+e.currentTarget.value)}>
              {ids.map((id, i) => (
                <option key={id}>{i + 1}</option>
              ))}
            </select>
          </Field>
        )}
      </div>
    </FormDialog>
  );
}

/** A chart follows the wall's range. For a SELECT, the range is part of what it means. */
export function PinButton({ language, query, range }: { language: Language; query: string; range: string }) {
  const [open, setOpen] = useState(false);
  const [pinned, setPinned] = useState('');
  return (
    <>
      {query && pinned === query && (
        <a href="/" class="pinned">
          {t('panelPinned')}
        </a>
      )}
      <button type="button" class="control" disabled={!query.trim()} onClick={() => setOpen(true)}>
        {t('panelPin')}
      </button>
      {open && (
        <PanelDialog
          panel={{ language, query, range: language === 'sql' ? range : '' }}
          onClose={() => setOpen(false)}
          onSaved={() => setPinned(query)}
        />
      )}
    </>
  );
}
