// The choice of the fields that the list of records shows as columns, and of what keys and values are. It is in the URL.
import { visible } from '../records';
import { decode, route, setQuery } from '../router';
import { t } from '../strings';
import { Field } from './forms';

const offeredMax = 60;

export const chosenColumns = () => route.value.query.get('columns')?.split(',').filter(Boolean).map(decode) ?? [];

export const chooseColumns = (paths: string[]) =>
  setQuery('columns', paths.map((one) => one.replace(/[%,]/g, encodeURIComponent)).join());

export const chosenFormats = () =>
  Object.fromEntries([...route.value.query].filter(([name]) => /^(key|value)_format$/.test(name)));

export const FormatChoice = ({
  formats,
  onChange,
}: {
  formats: Record<string, string>;
  onChange: (name: string, format: string) => void;
}) => (
  <div class="form-row">
    {['key_format', 'value_format'].map((name, i) => (
      <Field key={name} label={t(i ? 'recValueFormat' : 'recKeyFormat')}>
        <select value={formats[name] ?? ''} onChange={(e) => onChange(name, e.currentTarget.value)}>
          <option value="">{t('recAutomatic')}</option>
          <option value="raw">{t('recRaw')}</option>
          <option value="schema">{t('recBySchema')}</option>
          {'short int long float double uuid'.split(' ').map((format) => (
            <option key={format}>{format}</option>
          ))}
        </select>
      </Field>
    ))}
  </div>
);

/** `fields` are those of each record. */
export function ColumnChoice(props: {
  fields: Map<string, string>[];
  chosen: string[];
  onChange: (paths: string[]) => void;
}) {
  const { fields, chosen, onChange } = props;
  const found = [...new Set(fields.flatMap((of) => [...of.keys()]))].filter(Boolean).slice(0, offeredMax);
  const offered = [...new Set([...found, ...chosen])];
  const toggle = (path: string) =>
    onChange(chosen.includes(path) ? chosen.filter((other) => other !== path) : [...chosen, path]);
  return (
    <div class="record-note record-columns" role="group" aria-label={t('recColumns')}>
      {offered.map((path) => (
        <label key={path} class="check">
          <input type="checkbox" checked={chosen.includes(path)} onChange={() => toggle(path)} />
          {visible(path)}
        </label>
      ))}
      {!offered.length && t('recNoFields')}
    </div>
  );
}
