// The login form, who is logged in, and what stands in place of something that the user may not see.
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { movedFrom } from '../failover';
import { login, takeLogin, type LoginState } from '../login';
import { change, Refusal } from '../request';
import { t, word, type Key } from '../strings';
import { Empty, Prose } from './bits';
import { Failure, Field, useAction } from './forms';

export const Logo = () => (
  <svg viewBox="0 0 32 24" aria-hidden="true">
    <path d="M2 7c4.500 0 4.500 3 9 3s4-3 4-3v11" class="a" />
    <path d="M15 7h4c5.500 0 3.500 11 11 11M2 18h28" class="b" />
  </svg>
);

async function logIn(form: HTMLFormElement) {
  const { username, password, token } = Object.fromEntries(new FormData(form)) as Record<string, string>;
  try {
    const body = token ? { token: token.trim() } : { user: username, password };
    takeLogin(await change<LoginState>('POST', '/v1/login', body));
  } catch (error) {
    form.querySelector<HTMLInputElement>('[type=password]')?.select();
    if (!(error instanceof Refusal) || error.status !== 401) throw error;
    throw new Error(token ? 'tokenWrong' : 'loginWrong', { cause: error });
  }
}

function LoginForm() {
  const { passwords, tokens, user } = login.value;
  const [byToken, setByToken] = useState(!passwords);
  const { busy, error, run } = useAction();
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => [...form.current!.querySelectorAll('input')].find((input) => !input.value)?.focus(), [byToken]);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    void run(() => logIn(form.current!));
  };
  return (
    <form class="form" method="post" ref={form} onSubmit={submit}>
      {byToken ? (
        <Field key="token" label={t('tokenLabel')} hint={t('loginTokenHint')}>
          <input class="field" name="token" type="password" autocomplete="off" required />
        </Field>
      ) : (
        <>
          <Field label={t('loginUser')}>
            <input
              class="field"
              name="username"
              defaultValue={user ?? ''}
              autocomplete="username"
              autocapitalize="none"
              spellcheck={false}
              required
            />
          </Field>
          <Field label={t('loginPassword')}>
            <input class="field" name="password" type="password" autocomplete="current-password" required />
          </Field>
        </>
      )}
      <Failure text={word(error)} />
      <button type="submit" class="control primary" disabled={busy}>
        {t(busy ? 'working' : 'logIn')}
      </button>
      {passwords && tokens && (
        <button type="button" class="quiet" onClick={() => run(() => setByToken(!byToken))}>
          {t(byToken ? 'loginByPassword' : 'loginByToken')}
        </button>
      )}
    </form>
  );
}

/** `again`: the page was in use when its session ended. */
export function Login({ again, tools }: { again?: boolean; tools: ComponentChildren }) {
  const { passwords, tokens } = login.value;
  const from = movedFrom.value;
  const why = again
    ? t('loginEnded')
    : from !== undefined
      ? t('loginMoved', { n: from })
      : passwords && t('loginUsers');
  return (
    <div class="login">
      <div class="status">{tools}</div>
      <section class="panel">
        <span class="brand">
          <Logo />
        </span>
        <h1 id="login-title">{t('loginTitle')}</h1>
        {why && <p>{why}</p>}
        {passwords || tokens ? (
          <LoginForm />
        ) : (
          <p class="notice">
            <Prose text={t('loginImpossible')} />
          </p>
        )}
      </section>
      <p class="muted">
        {location.host}
        {!window.isSecureContext && ` · ${t('loginUnencrypted')}`}
      </p>
    </div>
  );
}

/** Covers the page and its dialogs, which keep what was typed in them. */
export function LoginAgain({ tools }: { tools: ComponentChildren }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const show = () => dialog.current?.isConnected && dialog.current.showModal();
  useEffect(() => {
    show();
    dialog.current!.querySelector<HTMLInputElement>('[type=password]')?.focus();
  }, []);
  return (
    <dialog class="login-again" aria-labelledby="login-title" ref={dialog} onClose={show}>
      <Login again tools={tools} />
    </dialog>
  );
}

export function Account() {
  const { logged_in, session, user } = login.value;
  const { busy, error, run } = useAction();
  if (!logged_in) return null;
  const name = user ?? t('tokenUser');
  const logOut = () => change('DELETE', '/v1/login').then(() => location.reload());
  return (
    <span class="account">
      <b title={t('loggedInAs', { user: name })}>{name}</b>
      {session && (
        <button class="icon-button" disabled={busy} onClick={() => run(logOut)}>
          {t('logOut')}
        </button>
      )}
      <Failure text={error} />
    </span>
  );
}

/** The command with which an administrator grants the user more. */
function grant(options: string) {
  const user = login.value.user ?? '';
  const name = /^\w[\w.@-]*$/.test(user) ? user : `'User:${user.replaceAll("'", `'\\''`)}'`;
  return `weir acl allow ${name} ${options}`;
}

/** In place of a page that needs Describe on one of Weir's own resources, such as `jobs`. */
export const NoAccess = ({ to }: { to: string }) => (
  <Empty
    title={t('noAccess')}
    text={t('noAccessText')}
    commands={[grant(to === 'audit' ? '--permission audit' : `--view ${to}`)]}
  />
);

const nothingSeen: Record<string, [title: Key, options?: string]> = {
  topics: ['hiddenTopics', '--topic NAME --consumer'],
  groups: ['hiddenGroups', '--group NAME --operation Describe'],
  jobs: ['hiddenJobs'],
};
/** In place of an empty list, for a user who does not see everything. */
export function NothingSeen({ of }: { of: keyof typeof nothingSeen }) {
  const [title, options] = nothingSeen[of];
  return (
    <Empty
      title={t(title)}
      text={t(options ? 'hiddenText' : 'hiddenJobsText')}
      commands={options ? [grant(options)] : []}
    />
  );
}
