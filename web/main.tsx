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
import { describeError, latestWarnings } from './api/request.ts';
import { followSession, session, signIn, silentSinceMs } from './api/session.ts';
import { allowOwnStyles, guardTexts } from './guards.ts';
import { linkToPage, root } from './model/links.ts';
import { capitalize } from './model/words.ts';
import { Frame } from './pages/frame.tsx';
import { LoginPage } from './pages/login-page.tsx';
import { report } from './widgets/toasts.tsx';

const loginError = signal<string | undefined>(undefined);
const isLeaving = signal(false);

/** A sign-in code is in the URL fragment, which no server sees. It is removed from the URL before anything else happens. */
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
    // A user who is already signed in sees no sign-in page, so the error is shown as a toast.
    if (isApiError(error, 'Conflict')) report({ text: capitalize(error.message), isError: true });
    else loginError.value = describeError(error);
  }
}

/** Reloads when the user changes: the page's data was fetched with the previous user's permissions. */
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

/** `isLeaving` is set because the dock would otherwise open the previous user's shells for this one until the reload. */
function leave(): void {
  isLeaving.value = true;
  location.reload();
}

/** One toast has all Warnings of a write, because only a few toasts are shown at a time. */
function showWarnings(): void {
  effect(() => {
    const warnings = latestWarnings.value;
    if (warnings.length > 0) report({ text: warnings.map((text) => `Warning: ${text}.`).join(' ') });
  });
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
showWarnings();
addEventListener('hashchange', () => void takeFragment());
await takeFragment();
followUser();
render(<Page />, document.getElementById('page') ?? document.body);
void followSession();
