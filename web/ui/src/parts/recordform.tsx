// The conditions of a search. They are kept in the page's query, under the names that the route takes.
import type { RefObject } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { shownBound, typedBound } from '../records';
import { t, type Key } from '../strings';
import { Field } from './forms';
import { partitionOptions } from './recordsend';

type Query = Record<string, string>;

interface Props {
  form: RefObject<HTMLFormElement | null>;
  query: Query;
  partitions: number;
  onSearch: (changes: Query) => void;
}

export function RecordForm({ form, query, partitions, onSearch }: Props) {
  useLayoutEffect(() => {
    for (const input of form.current!.querySelectorAll('input')) input.value = input.defaultValue;
  }, [JSON.stringify(query)]);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const { text, from = '', to = '', ...rest } = Object.fromEntries(new FormData(form.current!)) as Query;
    const pattern = /^\/(.+)\/$/.exec(text)?.[1] ?? '';
    onSearch({
      ...rest,
      ...((rest.key || !query.key_base64) && { key_base64: '' }),
      pattern,
      contains: pattern ? '' : text,
      from: typedBound(from.trim()),
      to: typedBound(to.trim()),
    });
  };
  const input = (name: string, label: Key, placeholder: string, value = query[name], more = {}) => (
    <Field label={t(label)}>
      <input class="field code" autocomplete="off" {...{ name, placeholder, defaultValue: value ?? '', ...more }} />
    </Field>
  );
  const bound = (name: string, label: Key, placeholder: Key) =>
    input(name, label, t(placeholder), shownBound(query[name] ?? ''), {
      list: 'record-ages',
      title: t('recBoundHint'),
      disabled: !!query.live,
    });
  // Where there is little room, the other conditions are folded until they are wanted.
  const [unfolded, setUnfolded] = useState(false);
  const folded =
    !unfolded && !['key', 'key_base64', 'header', 'field', 'from', 'to', 'partition'].some((name) => query[name]);
  const text = query.pattern ? `/${query.pattern}/` : query.contains;
  return (
    <form
      ref={form}
      class={`record-form ${folded ? 'folded' : ''}`}
      role="search"
      aria-label={t('records')}
      onSubmit={submit}
    >
      {input('text', 'recContains', t('recContainsHint'), text, { type: 'search' })}
      {input('key', 'recKey', query.key_base64 ? t('recBinary') : '')}
      {input('header', 'recHeader', 'name=value')}
      {input('field', 'recField', 'user.id=7')}
      {bound('from', 'recFrom', 'recFromHint')}
      {bound('to', 'recTo', 'recToHint')}
      <datalist id="record-ages">
        {['5m', '15m', '1h', '1d'].map((age) => (
          <option key={age} value={age} />
        ))}
      </datalist>
      <Field label={t('partition')}>
        <select name="partition" onChange={(e) => e.currentTarget.form!.requestSubmit()} value={query.partition ?? ''}>
          <option value="">{t('recAll')}</option>
          {query.partition && !(+query.partition < partitions) && <option>{query.partition}</option>}
          {partitionOptions(partitions)}
        </select>
      </Field>
      <button class="control primary">{t('recSearch')}</button>
      <button type="button" class="quiet unfold" onClick={() => setUnfolded(true)}>
        {t('recMoreConditions')}
      </button>
    </form>
  );
}
