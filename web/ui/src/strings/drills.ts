export const en = {
  drills: 'Drills',
};

export const zh: Record<keyof typeof en, string> = {
  drills: '演练',
};
