// The sign-in page, for users who are not authenticated.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { isLocal, keepToken } from './session.ts';
import { Geese } from './marks.tsx';
import { Command, Heading } from './parts.tsx';

const UsedLink = (): VNode => (
  <>
    <Heading>This link was already used</Heading>
    <p>
      Each link of <code>skein dashboard</code> opens one tab. Press Enter in its terminal for
      another.
    </p>
  </>
);

function TokenForm({ wasRefused }: { wasRefused: boolean }): VNode {
  const [text, setText] = useState('');
  const enter = (event: Event): void => {
    event.preventDefault();
    if (text.trim() !== '') keepToken(text.trim());
  };
  return (
    <form onSubmit={enter}>
      <Heading>Sign in</Heading>
      <label for="token">Token</label>
      <input
        id="token"
        type="password"
        autocomplete="off"
        autocapitalize="none"
        spellcheck={false}
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
        aria-describedby="help"
      />
      {wasRefused && <p role="alert">This token is invalid or has expired.</p>}
      <button type="submit">Show me the cluster</button>
      <div id="help">
        <p>
          This tab forgets the token when it is closed. To create one, run this with a kubeconfig:
        </p>
        <Command line="skein create token NAME --duration 12h" />
      </div>
    </form>
  );
}

export const SignIn = ({ wasRefused }: { wasRefused: boolean }): VNode => (
  <main class="sign-in">
    <Geese />
    {isLocal ? <UsedLink /> : <TokenForm wasRefused={wasRefused} />}
  </main>
);
