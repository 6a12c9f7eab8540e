// The sign-in page, for users who are not authenticated.

import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import {
  acceptInvitation,
  dropInvitation,
  invitation,
  isLocal,
  keepToken,
  refusal,
  signInAt,
  type InvitedUser,
} from './session.ts';
import {
  acceptLogin,
  askPeers,
  fetchLoginFrom,
  offeredLogin,
  type PeerOffer,
} from './hand-over.ts';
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

const showRefusal = (error: Error): void => void (refusal.value = error.message);

const Refusal = ({ text }: { text: string }): VNode | null =>
  text === '' ? null : <p role="alert">{`${text[0]!.toUpperCase()}${text.slice(1)}.`}</p>;

/** Waits for a click, so that a link preview cannot use the link up, and a terminal can have it instead. */
function Invitation(): VNode {
  const [invited, setInvited] = useState<InvitedUser>();
  useEffect(() => void acceptInvitation(true).then(setInvited, showRefusal), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (refusal.value === '') acceptInvitation(false).catch(showRefusal);
    else dropInvitation();
  };
  if (refusal.value !== '') {
    return (
      <form onSubmit={submit}>
        <Heading>This link does not work</Heading>
        <Refusal text={refusal.value} />
        <button type="submit">Continue without it</button>
      </form>
    );
  }
  if (invited === undefined) return <form aria-busy="true" />;
  const { user, roles } = invited;
  const held = roles.map(
    ({ role, namespace }) =>
      `${role}, in ${namespace === '' ? 'the whole cluster' : `namespace ${namespace}`}`,
  );
  return (
    <form onSubmit={submit}>
      <Heading>You are invited</Heading>
      <p>Your role is {held.join(', and ')}.</p>
      <button type="submit">Sign in as {user}</button>
      <div id="help">
        <p>
          The link works once, and you can add more devices afterwards. To use it in a terminal
          instead:
        </p>
        <Command line={`skein login ${invitation.value}`} />
      </div>
    </form>
  );
}

function Providers(): VNode {
  const [issuers, setIssuers] = useState<readonly string[]>([]);
  useEffect(() => {
    fetch('/sign-in')
      .then((response) => response.json() as Promise<{ readonly issuers?: readonly string[] }>)
      .then((offer) => setIssuers(offer.issuers ?? []), showRefusal);
  }, []);
  return (
    <>
      {issuers.map((issuer) => (
        <button key={issuer} type="button" onClick={() => void signInAt(issuer).catch(showRefusal)}>
          Sign in with {issuer.replace('https://', '')}
        </button>
      ))}
    </>
  );
}

function OfferedLogin({ user, token }: { user: string; token: string }): VNode {
  const submit = (event: Event): void => {
    event.preventDefault();
    acceptLogin(token);
  };
  return (
    <form onSubmit={submit}>
      <Heading>Sign in at this peer</Heading>
      <p>The link brings a login from another peer. Continue only if it is yours.</p>
      <button type="submit">Continue as {user}</button>
    </form>
  );
}

/** A browser stores a login for each origin, so the user may be signed in at another peer. */
function LoginElsewhere(): VNode | null {
  const [offer, setOffer] = useState<PeerOffer>();
  useEffect(() => void askPeers().then(setOffer, () => undefined), []);
  if (offer === undefined || offer.peers.length === 0) return null;
  return (
    <>
      {offer.peers.map((peer) => (
        <button
          key={peer.id}
          type="button"
          title={peer.origin}
          onClick={() => fetchLoginFrom(offer, peer)}
        >
          Use my login from {peer.name}
        </button>
      ))}
    </>
  );
}

function TokenForm({ wasRefused }: { wasRefused: boolean }): VNode {
  const [text, setText] = useState('');
  const enter = (event: Event): void => {
    event.preventDefault();
    if (text.trim() !== '') keepToken(text.trim());
  };
  return (
    <form onSubmit={enter}>
      <Heading>Sign in</Heading>
      <Providers />
      <LoginElsewhere />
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
      <Refusal text={refusal.value || (wasRefused ? 'this token is invalid or has expired' : '')} />
      <button type="submit">Show me the cluster</button>
      <div id="help">
        <p>
          This tab forgets a token when it is closed. For a lasting login, ask an administrator for
          the link that this prints:
        </p>
        <Command line="skein user invite NAME --role view" />
      </div>
    </form>
  );
}

export const SignIn = ({ wasRefused }: { wasRefused: boolean }): VNode => (
  <main class="sign-in">
    <Geese />
    {isLocal ? (
      <UsedLink />
    ) : invitation.value !== '' ? (
      <Invitation />
    ) : offeredLogin.value !== undefined ? (
      <OfferedLogin {...offeredLogin.value} />
    ) : (
      <TokenForm wasRefused={wasRefused} />
    )}
  </main>
);
