import { en as actions } from './actions';
import { en as authoring } from './authoring';
import { en as clients } from './clients';
import { en as cluster } from './cluster';
import { en as drills } from './drills';
import { en as forms } from './forms';
import { en as general } from './general';
import { en as health } from './health';
import { en as history } from './history';
import { en as login } from './login';
import { en as mirrors } from './mirrors';
import { en as monitor } from './monitor';
import { en as moves } from './moves';
import { en as records } from './records';
import { en as wall } from './wall';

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
