import '@xterm/xterm/css/xterm.css';
import './styles/base.css';
import './styles/widgets.css';
import './styles/frame.css';
import './styles/lists.css';
import './styles/pages.css';
import './styles/editor.css';
import './styles/dock.css';

import { effect, signal } from '@preact/signals';
import { render } from 'preact';

import { isApiError } from '../src/api/api-error.ts';
import { followLinks, navigate, pathname } from './api/address.ts';
import { rememberNamespace } from './api/namespace.ts';
import { describeError } from './api/request.ts';
import { followSession, session, signIn, silentSinceMs } from './api/session.ts';
import { allowOwnStyles, guardTexts } from './guards.ts';
import { linkToPage, root } from './model/links.ts';
import { capitalize } from './model/words.ts';
import { Frame } from './pages/frame.tsx';
import { LoginPage } from './pages/login-page.tsx';
import { report } from './widgets/toasts.tsx';

const loginError = signal<string | undefined>(undefined);
const isLeaving = signal(false);

/** A code stands behind the #, which no server sees. It leaves the address before anything else happens. */
async function takeFragment(): Promise<void> {
  const given = new URLSearchParams(location.hash.slice(1));
  const code = given.get('code');
  loginError.value = given.get('error') ?? undefined;
  history.replaceState(null, '', location.pathname + location.search);
  if (code === null) return;
  try {
    await signIn({ code });
    const own = given.get('namespace');
    if (own !== null) rememberNamespace(own);
  } catch (error) {
    // Whoever is signed in sees no page for signing in.
    if (isApiError(error, 'Conflict')) report({ text: capitalize(error.message), isError: true });
    else loginError.value = describeError(error);
  }
}

/** What the page holds was fetched with one person's rights, and is not for the next one. */
function followUser(): void {
  const key = 'user';
  let known = sessionStorage.getItem(key);
  effect(() => {
    const name = session.value?.user?.name;
    if (name === undefined) return;
    const isAnother = known !== null && known !== name;
    if (isAnother) sessionStorage.clear();
    sessionStorage.setItem(key, (known = name));
    if (isAnother) leave();
    else if (pathname.value === linkToPage('login')) navigate(root, { replaces: true });
    loginError.value = undefined;
  });
}

/** A reload takes its time, in which the dock would open the last person's shells for this one. */
function leave(): void {
  isLeaving.value = true;
  location.reload();
}

function Page() {
  if (isLeaving.value) return null;
  const state = session.value;
  if (state === undefined)
    return silentSinceMs.value === undefined ? null : (
      <p class="empty">The member is not responding. Retrying…</p>
    );
  return state.user === undefined ? <LoginPage state={state} error={loginError.value} /> : <Frame />;
}

guardTexts();
allowOwnStyles();
followLinks();
addEventListener('hashchange', () => void takeFragment());
await takeFragment();
followUser();
render(<Page />, document.getElementById('page') ?? document.body);
void followSession();
