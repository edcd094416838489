import { Component, type ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { alertPoll, useAnswer } from './poll';
import { help, kiosk, onKey } from './keys';
import { locked, may } from './login';
import { Waiting } from './parts/bits';
import { Failover } from './parts/failover';
import { TokenDialog } from './parts/forms';
import { Help } from './parts/help';
import { Account, Login, LoginAgain, Logo, NoAccess } from './parts/login';
import { Banner, TabTitle } from './parts/headline';
import { Connection } from './parts/status';
import { pages, pathOf, route, type Page } from './router';
import { isStale } from './status';
import { channel } from './store';
import { language, setLanguage, t } from './strings';
import { cycleTheme, theme } from './theme';
import { startClock } from './time';
import type { MetaView } from './types';
import { Wall } from './pages/wall';
import { Cluster } from './pages/cluster';
import { Replication } from './pages/replication';
import { Topics } from './pages/topics';
import { Registry } from './pages/registry';
import { Groups } from './pages/groups';
import { Clients } from './pages/clients';
import { Jobs } from './pages/jobs';
import { Alerts } from './pages/alerts';
import { Query } from './pages/query';
import { Targets } from './pages/targets';
import { History } from './pages/history';

/** The page is large and seldom used, so it is loaded on demand. */
function Drills() {
  const { value: page, error } = useAnswer('drills', () => import('./pages/drills'));
  if (error) return <p class="error">{t('pageNotLoaded')}</p>;
  return page ? <page.Drills /> : <Waiting />;
}

const views: Record<Page, () => ComponentChildren> = {
  wall: Wall,
  cluster: Cluster,
  replication: Replication,
  topics: Topics,
  registry: Registry,
  groups: Groups,
  clients: Clients,
  jobs: Jobs,
  alerts: Alerts,
  query: Query,
  targets: Targets,
  drills: Drills,
  history: History,
};

/** Pages that need Describe on one of Weir's own resources. */
const guarded: Partial<Record<Page, string>> = { jobs: 'jobs', alerts: 'rules', drills: 'drills' };

const themeIcon = {
  auto: (
    <>
      <circle cx="8" cy="8" r="5.500" />
      <path d="M8 2.500v11A5.500 5.500 0 008 2.500z" class="solid" />
    </>
  ),
  light: (
    <>
      <circle cx="8" cy="8" r="3" />
      <path d="M8 1v1.500M8 13.500V15M1 8h1.500M13.500 8H15M3 3l1 1M12 12l1 1M13 3l-1 1M4 12l-1 1" />
    </>
  ),
  dark: <path d="M13 9.800A5.600 5.600 0 016.200 3a5.600 5.600 0 106.800 6.800z" />,
};

/** A fault while drawing is told in its place: the rest of the page goes on. */
class Guard extends Component<{ children: ComponentChildren }, { why?: string }> {
  override componentDidCatch(error: unknown) {
    console.error(error);
    this.setState({ why: String(error) });
  }
  override render() {
    return this.state.why ? <p class="error">{t('pageFailed', { why: this.state.why })}</p> : this.props.children;
  }
}

/** A component of its own, so that the clock does not draw the whole page again. */
function StaleMark() {
  const stale = isStale();
  useEffect(() => {
    document.documentElement.classList.toggle('stale', stale);
  }, [stale]);
  return null;
}

function Preferences() {
  const themeName = { auto: 'themeAuto', light: 'themeLight', dark: 'themeDark' } as const;
  return (
    <>
      <button class="icon-button lang" onClick={() => setLanguage(language.value === 'en' ? 'zh' : 'en')}>
        {t('language')}
      </button>
      <button class="icon-button" onClick={cycleTheme} aria-label={t(themeName[theme.value])} title={t('theme')}>
        <svg viewBox="0 0 16 16" aria-hidden="true">
          {themeIcon[theme.value]}
        </svg>
      </button>
    </>
  );
}

const HelpButton = () => (
  <button class="icon-button key" onClick={() => (help.value = true)} aria-label={t('help')} title={t('help')}>
    ?
  </button>
);

export function LoginPage() {
  useEffect(() => void (document.title = t('loginTitle')), [language.value]);
  return (
    <main>
      <Login tools={<Preferences />} />
    </main>
  );
}

export const App = () => (
  <>
    <Shell />
    {locked.value && <LoginAgain tools={<Preferences />} />}
  </>
);

function Shell() {
  const { page, name } = route.value;
  useEffect(() => {
    document.addEventListener('keydown', onKey);
    const stopClock = startClock();
    // Every page needs them.
    const needed = [channel('cluster'), channel('health'), channel('jobs'), alertPoll];
    for (const c of needed) c.acquire();
    return () => {
      document.removeEventListener('keydown', onKey);
      stopClock();
      for (const c of needed) c.release();
    };
  }, []);
  useEffect(() => {
    // On a phone the tabs scroll: keep the one of this page in the middle, also when the phone is turned.
    const nav = document.querySelector('.top nav')!;
    const observer = new ResizeObserver(() => {
      const [all, tab] = [nav, nav.querySelector('[aria-current]')!].map((e) => e.getBoundingClientRect());
      nav.scrollLeft += (tab.left + tab.right - all.left - all.right) / 2;
    });
    observer.observe(nav);
    return () => observer.disconnect();
  }, [page, language.value]);
  const View = views[page];
  const needs = guarded[page];
  const cluster = channel('cluster');
  cluster.version.value;
  const local = cluster.get<MetaView>('meta')?.local_node;
  return (
    <div class={`shell ${kiosk.value ? 'kiosk' : ''} ${locked.value ? 'locked' : ''} on-${page}`}>
      <StaleMark />
      <TabTitle />
      <a class="skip" href="#main">
        {t('skip')}
      </a>
      <header class="top">
        <a class="brand" href="/" aria-label="Weir">
          <Logo />
          <b>Weir</b>
        </a>
        <nav aria-label={t('pageTabs')}>
          {pages.map((p) => (
            <a key={p} href={pathOf(p)} aria-current={p === page ? 'page' : undefined}>
              {t(p)}
            </a>
          ))}
        </nav>
        <div class="status">
          <Connection />
          {local !== undefined && (
            <span class="muted local">
              {t('node')} {local}
            </span>
          )}
          <Preferences />
          <HelpButton />
          <Account />
        </div>
      </header>
      <main id="main" tabIndex={-1}>
        {page !== 'wall' && <Banner />}
        <Guard key={`${page}/${name}`}>
          {needs && !may(`Describe weir:${needs}`) ? (
            <>
              <div class="title">
                <h1>{t(page)}</h1>
              </div>
              <NoAccess to={needs} />
            </>
          ) : (
            <View />
          )}
        </Guard>
      </main>
      {help.value && <Help />}
      <Failover />
      <TokenDialog />
    </div>
  );
}
