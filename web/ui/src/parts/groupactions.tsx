import type { GroupView } from '../types';

export const GroupActions = (_: { group: GroupView }) => null;
