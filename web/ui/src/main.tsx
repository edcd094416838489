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
import './styles/actions.css';
import './styles/authoring.css';
import './styles/wall.css';
import './styles/drills.css';
import './styles/history.css';
import './styles/moves.css';
import { App } from './app';
import { startFailover } from './failover';
import { connect, dropConnection, wireStats } from './live';
import { seriesStats, startSeries } from './series';

startFailover();
startSeries();
connect();
render(<App />, document.getElementById('app')!);

// For the browser test: counts only, and a way to lose the connection.
Object.assign(window, { weir: { wire: wireStats, series: seriesStats, drop: dropConnection } });
