// All that only the Chinese page needs.
import { zh as actions } from './actions';
import { zh as authoring } from './authoring';
import { zh as clients } from './clients';
import { zh as cluster } from './cluster';
import { zh as drills } from './drills';
import { zh as forms } from './forms';
import { zh as general } from './general';
import { zh as health } from './health';
import { zh as history } from './history';
import { zh as login } from './login';
import { zh as mirrors } from './mirrors';
import { zh as monitor } from './monitor';
import { zh as moves } from './moves';
import { zh as records } from './records';
import { zh as wall } from './wall';

export { clientErrorInChinese } from '../clienterrors';
export { eventInChinese } from '../events';
export { effectsZh, groupStatesZh, problemInChinese } from '../health';
export { phrasesZh, planInChinese } from '../phrases';

export const texts = {
  ...general,
  ...actions,
  ...authoring,
  ...clients,
  ...cluster,
  ...drills,
  ...forms,
  ...health,
  ...history,
  ...login,
  ...mirrors,
  ...monitor,
  ...moves,
  ...records,
  ...wall,
};
