import { effect, signal } from '@preact/signals';

export type Theme = 'auto' | 'light' | 'dark';
export const isDark = signal(false);

const saved = (() => {
  try {
    return localStorage.getItem('weir.theme');
  } catch {
    return null;
  }
})();
export const theme = signal<Theme>(saved === 'light' || saved === 'dark' ? saved : 'auto');
const systemDark = matchMedia('(prefers-color-scheme: dark)');

function apply() {
  isDark.value = theme.value === 'dark' || (theme.value === 'auto' && systemDark.matches);
  document.documentElement.dataset.theme = theme.value;
}
effect(apply);
systemDark.addEventListener('change', apply);

/** From what the system says to the other, to the one, and back. */
export function cycleTheme() {
  const order: Theme[] = systemDark.matches ? ['auto', 'light', 'dark'] : ['auto', 'dark', 'light'];
  setTheme(order[(order.indexOf(theme.value) + 1) % 3]);
}

export function setTheme(name: string | null) {
  theme.value = name === 'light' || name === 'dark' ? name : 'auto';
  try {
    localStorage.setItem('weir.theme', theme.value);
  } catch {
    /* private mode: until the page closes */
  }
}
