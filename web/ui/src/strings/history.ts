export const en = {
  history: 'History',
};

export const zh: Record<keyof typeof en, string> = {
  history: '历史',
};
