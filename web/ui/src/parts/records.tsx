export const Records = (_: { topic: string; partitions: number }) => null;
