import type { Language } from './code';

export const PinButton = (_: { language: Language; query: string; range: string }) => null;
