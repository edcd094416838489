import { render } from 'preact';
import './styles/base.css';
import './styles/parts.css';
import './styles/data.css';
import './styles/pages.css';
import './styles/query.css';
import './styles/alerts.css';
import './styles/forms.css';
import './styles/health.css';
import './styles/records.css';
import './styles/log.css';
import './styles/actions.css';
import './styles/authoring.css';
import './styles/wall.css';
import './styles/drills.css';
import './styles/history.css';
import './styles/moves.css';
import './styles/login.css';
import './styles/clients.css';
import './styles/cluster.css';
import './styles/monitor.css';
import { App, LoginPage } from './app';
import { arrive, startFailover } from './failover';
import { connect, dropConnection, wireStats } from './live';
import { locked, refreshLogin } from './login';
import { seriesStats, startSeries } from './series';
import { loadLanguage } from './strings';

const root = document.getElementById('app')!;
let started = false;

/** The address stays as it is during a login, so the page that was asked for comes next. */
function follow(isLocked: boolean) {
  if (isLocked) return started || render(<LoginPage />, root);
  connect();
  if (started) return;
  started = true;
  startFailover();
  startSeries();
  render(<App />, root);
}

arrive();
void Promise.all([refreshLogin(), loadLanguage()]).then(() => locked.subscribe(follow));

// For the browser test: counts only, and a way to lose the connection.
Object.assign(window, { weir: { wire: wireStats, series: seriesStats, drop: dropConnection } });
