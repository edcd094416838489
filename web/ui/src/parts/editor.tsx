// A text field for queries, scripts and rules: in colour, with completion. The text that is seen lies below a transparent one that is edited.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { complete, mistakeIn, splitMistake, suggest, type Option, type Place } from '../completion';
import { t } from '../strings';
import { colored, type Syntax } from './code';
import { Failure } from './forms';

export interface EditorProps {
  value: string;
  language: Syntax;
  label: string;
  placeholder?: string;
  /** The node's error about this text. Its place is marked. */
  mistake: string;
  onInput: (text: string) => void;
  onRun: () => void;
  placeAt?: (text: string, caret: number) => Place;
  optionsFor?: (place: Exclude<Place, { what: 'nothing' }>) => Promise<Option[]>;
}

/** The node's error, with its LINE:COLUMN in words. */
export function Mistake({ text }: { text: string }) {
  const { line, column, message } = splitMistake(text);
  return <Failure text={line ? t('lineAndColumn', { line, column }) + message : text} />;
}

/** Where a character of the drawn text is, from the field's corner. */
function spotOf(drawn: HTMLElement, at: number) {
  const walker = document.createTreeWalker(drawn, NodeFilter.SHOW_TEXT);
  let left = at;
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    const length = node.textContent!.length;
    if (left >= length) {
      left -= length;
      continue;
    }
    const range = document.createRange();
    range.setStart(node, left);
    range.setEnd(node, left);
    const box = range.getClientRects()[0] ?? drawn.getBoundingClientRect();
    const field = drawn.parentElement!.getBoundingClientRect();
    return { left: box.left - field.left, top: box.bottom - field.top };
  }
  return { left: 0, top: 0 };
}

export function Editor(props: EditorProps) {
  const { value, language, placeholder, placeAt = (): Place => ({ what: 'nothing' }) } = props;
  const field = useRef<HTMLTextAreaElement>(null);
  const drawn = useRef<HTMLPreElement>(null);
  const marked = useRef<HTMLElement>(null);
  const caretNext = useRef<number | null>(null);
  const asked = useRef(0);
  const [mistake, setMistake] = useState<{ left: number; top: number; length: number } | null>(null);
  const [menu, setMenu] = useState<{ options: Option[]; chosen: number; left: number; top: number } | null>(null);
  const close = () => {
    asked.current++;
    setMenu(null);
  };

  async function open(text: string, caret: number, wanted = false) {
    const place = placeAt(text, caret);
    const mine = ++asked.current;
    if (place.what === 'nothing') return setMenu(null);
    const typed = text.slice(place.from, caret);
    if ((place.what === 'expression' || place.what === 'table') && !typed && !wanted) return setMenu(null);
    const options = suggest(await props.optionsFor!(place), typed);
    if (mine !== asked.current || !drawn.current) return;
    setMenu(options.length ? { options, chosen: 0, ...spotOf(drawn.current, place.from) } : null);
  }

  function take(option: Option) {
    const place = placeAt(value, field.current!.selectionStart);
    if (place.what === 'nothing') return close();
    const done = complete(value, place, option);
    caretNext.current = done.caret;
    props.onInput(done.text);
    // The value of a label follows.
    if (done.text[done.caret - 1] === '"' && place.what === 'label') void open(done.text, done.caret, true);
    else close();
  }
  useLayoutEffect(() => {
    if (caretNext.current === null) return;
    field.current?.setSelectionRange(caretNext.current, caretNext.current);
    caretNext.current = null;
  });
  useEffect(close, [language]);
  useLayoutEffect(() => {
    const at = mistakeIn(value, props.mistake);
    if (at === undefined) return setMistake(null);
    const length = value.slice(at).match(/^(`[^`\n]*`|\w+|.)/)?.[0].length ?? 1;
    // It moves when the lines wrap in another way.
    const sizes = new ResizeObserver(() => drawn.current && setMistake({ ...spotOf(drawn.current, at), length }));
    sizes.observe(drawn.current!);
    return () => sizes.disconnect();
  }, [props.mistake, value]);
  useEffect(() => void marked.current?.scrollIntoView({ block: 'nearest' }), [!mistake]);

  function onKeyDown(event: KeyboardEvent) {
    const move = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
      close();
      props.onRun();
    } else if (event.key === ' ' && event.ctrlKey) {
      void open(value, field.current!.selectionStart, true);
    } else if (menu && move) {
      const { length } = menu.options;
      setMenu({ ...menu, chosen: (menu.chosen + move + length) % length });
    } else if (menu && (event.key === 'Tab' || event.key === 'Enter')) {
      take(menu.options[menu.chosen]);
    } else if (menu && event.key === 'Escape') {
      close();
      event.stopPropagation();
    } else return;
    event.preventDefault();
  }

  return (
    <div class="editor">
      <pre ref={drawn} aria-hidden="true">
        {value ? colored(value, language) : <span class="muted">{placeholder}</span>}
        {'\n'}
      </pre>
      <textarea
        ref={field}
        value={value}
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
        aria-label={props.label}
        aria-invalid={!!mistake}
        aria-autocomplete="list"
        aria-controls={menu ? 'completions' : undefined}
        aria-activedescendant={menu ? `completion-${menu.chosen}` : undefined}
        onInput={(e) => {
          props.onInput(e.currentTarget.value);
          void open(e.currentTarget.value, e.currentTarget.selectionStart);
        }}
        onKeyDown={onKeyDown}
        onClick={close}
        onBlur={close}
      />
      {mistake && <i class="mistake-line" ref={marked} style={{ top: `${mistake.top}px` }} />}
      {mistake && (
        <i
          class="mistake"
          style={{ left: `${mistake.left}px`, top: `${mistake.top}px`, inlineSize: `${mistake.length}ch` }}
        />
      )}
      {menu && (
        <ul
          id="completions"
          class="completions"
          role="listbox"
          aria-label={t('completions')}
          style={{ '--caret': `${menu.left}px`, top: `${menu.top}px` }}
        >
          {menu.options.map((option, i) => (
            <li
              key={option.kind + option.text}
              id={`completion-${i}`}
              role="option"
              aria-selected={i === menu.chosen}
              title={option.note}
              onMouseDown={(e) => {
                e.preventDefault(); // the field keeps the focus
                take(option);
              }}
            >
              <span>{option.text}</span>
              <small>{option.note ?? t(option.kind)}</small>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
