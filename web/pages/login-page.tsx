import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';

import { webPaths, type SessionState } from '../../src/api/access/web-session.ts';
import { describeError, withQuery } from '../api/request.ts';
import { signIn } from '../api/session.ts';
import { capitalize } from '../model/words.ts';
import { Button, Command } from '../widgets/button.tsx';
import { Logo } from './logo.tsx';

/** Shown in place of the view without changing the URL, so that the user returns to the same view after signing in. */
export function LoginPage({
  state,
  error,
}: {
  readonly state: SessionState;
  readonly error: string | undefined;
}) {
  const token = useSignal('');
  const refusal = useSignal<string | undefined>(undefined);
  useEffect(() => void (document.title = 'Sign in · Muster'), []);
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    signIn({ token: token.value.trim() }).catch(
      (failure: unknown) => (refusal.value = describeError(failure)),
    );
  };
  const problem = refusal.value ?? error;
  return (
    <main class="login stack">
      <Logo />
      <h1>Sign in</h1>
      {problem !== undefined && (
        <p class="notice bad" role="alert">
          {capitalize(problem)}
        </p>
      )}
      {!state.hasQuorum && (
        <p class="notice warn">
          Sign-in is unavailable because the cluster has no quorum. “muster ui” still works.
        </p>
      )}
      <p>To sign in with your kubeconfig, run:</p>
      <Command text="muster ui" />
      {state.isForwarded !== true && (
        <>
          <p>On a host without a browser, print a single-use sign-in link:</p>
          <Command text="muster ui --link" />
          {state.hasOidc && (
            <a
              class="button primary"
              target="_self"
              href={withQuery(webPaths.signOn, { next: location.pathname + location.search })}
            >
              Single sign-on
            </a>
          )}
          <form class="field" onSubmit={submit}>
            <label for="token">Or paste a token</label>
            <div class="adder">
              <input
                id="token"
                type="password"
                autocomplete="off"
                required
                onInput={({ currentTarget }) => (token.value = currentTarget.value)}
              />
              <Button label="Sign in" />
            </div>
          </form>
        </>
      )}
      <p class="hint">Member {state.member}</p>
    </main>
  );
}
