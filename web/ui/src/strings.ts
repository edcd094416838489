// Every word on the page. The texts are in strings/, and only those of the chosen language are loaded.
import { fill, language, timeUnits } from './fmt';
import type * as English from './strings/en';
import type * as Chinese from './strings/zh';

export type Key = keyof typeof English.texts;
type Language = typeof language.value;

const loaded: { en?: typeof English; zh?: typeof Chinese } = {};

const saved = (() => {
  try {
    return localStorage.getItem('weir.lang');
  } catch {
    return null;
  }
})();
let wanted: Language = saved === 'zh' || (!saved && navigator.language.startsWith('zh')) ? 'zh' : 'en';

export { language };
language.subscribe((l) => {
  document.documentElement.lang = l === 'zh' ? 'zh-CN' : 'en';
});

/** Nothing can be drawn until this has succeeded once. The page changes its language when the texts have arrived. */
export async function loadLanguage() {
  if (wanted === 'zh') loaded.zh ??= await import('./strings/zh');
  else loaded.en ??= await import('./strings/en');
  if (loaded[wanted]) language.value = wanted;
}

export function setLanguage(l: Language) {
  wanted = l;
  try {
    localStorage.setItem('weir.lang', l);
  } catch {
    /* private mode: until the page closes */
  }
  loadLanguage().catch(() => {
    /* the headline says that the node is not reached */
  });
}

/** The translations of what the server says in English; undefined unless the page is in Chinese. */
export const chinese = () => (language.value === 'zh' ? loaded.zh : undefined);

const texts = (): Record<Key, string> => loaded[language.value]!.texts;

/** fill() replaces the placeholders. */
export function t(key: Key, values?: Record<string, string | number>): string {
  const text = texts()[key];
  return values ? fill(text, values) : text;
}
/** A phrase that the server has only in English: in Chinese if it is a known one. */
export function phrase(text: string) {
  const known = chinese()?.phrasesZh ?? {};
  return Object.hasOwn(known, text) ? known[text] : text;
}
/** A word that comes from the server: translated if it is known, else as it is. */
export const word = (text: string) => (Object.hasOwn(texts(), text) ? t(text as Key) : text);
/** Of "15m" or "all". */
export const rangeText = (range: string) => (range === 'all' ? t('allTime') : timeUnits(range));
