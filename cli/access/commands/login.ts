// `skein login`: turns an invitation, or a sign-in at the cluster's OIDC provider, into a kubeconfig.

import { existsSync, mkdirSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isSea } from 'node:sea';
import { writeFileAtomicSync } from '../../../runtime/index.ts';
import { openBrowser } from '../../shell/open-browser.ts';
import { kubeconfigText } from '../../client/kubeconfig/kubeconfig-text.ts';
import { readKubeconfig, type PeerAccess } from '../../client/kubeconfig/kubeconfig.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { redeemInvitation } from '../invited-login.ts';
import { isLoginText, LOGIN_USER, sessionFileOf, usualLoginFile } from '../login-files.ts';
import { freshSession, saveSession, signInAtProvider } from '../oidc-login.ts';
import { askOnce, openLink, type OpenedLink } from '../sign-in-link.ts';

const EXEC_VERSION = 'client.authentication.k8s.io/v1';
const DEFAULT_PORT = 8_000;

/** Checks before the link is used up. Only an earlier login to the same cluster is replaced. */
function prepareFile(path: string, { entry, authority }: OpenedLink): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
  if (text === '') return writeFileAtomicSync(path, '');
  const isSameCluster = (peer: PeerAccess): boolean =>
    peer.server === entry.server || peer.authority === authority;
  if (isLoginText(text) && readKubeconfig(path).peers.some(isSameCluster)) return;
  throw refused(
    `${path} holds other credentials: delete it, or name another file with --kubeconfig FILE.`,
  );
}

async function loginByProvider(
  { args, terminal }: Invocation,
  { entry, issuers }: OpenedLink,
  path: string,
): ReturnType<typeof redeemInvitation> {
  const issuer = args.text('issuer') ?? issuers[0];
  if (issuer === undefined) {
    throw refused(
      'The link has no invitation, and the cluster has no OIDC provider for people: ask for a link from `skein user invite`.',
    );
  }
  const show = (url: string): void => {
    terminal.err(`Sign in with your browser:\n  ${url}\n`);
    if (terminal.isInteractive) void openBrowser(url, process.platform);
  };
  const port = args.count('port') ?? DEFAULT_PORT;
  const session = await signInAtProvider({ entry, issuer }, { ...terminal, port, show });
  const file = sessionFileOf(path);
  saveSession(file, session);
  const { status } = await askOnce<{ status: { userInfo: { username: string } } }>(
    { ...entry, token: session.idToken },
    {
      method: 'POST',
      path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
      body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
    },
  );
  const program = {
    command: process.execPath,
    args: [...(isSea() ? [] : [realpathSync(process.argv[1]!)]), 'login', 'token', file],
    environment: {},
    apiVersion: EXEC_VERSION,
    installHint: 'Run `skein login` again.',
  };
  const current = { ...entry, program };
  return { who: status.userInfo.username, current, contexts: [current] };
}

export const loginCommand: Command = {
  name: 'login',
  summary: 'Sign in with an invitation or an OIDC provider, and write a kubeconfig',
  usage: 'LINK',
  flags: {
    kubeconfig: { value: 'FILE', help: 'the file to write (default: ~/.skein/kubeconfig)' },
    issuer: {
      value: 'URL',
      help: 'with OIDC: the provider (default: the first that is for people)',
    },
    port: {
      value: 'PORT',
      help: `with OIDC: the local port to return to (default: ${DEFAULT_PORT})`,
    },
  },
  asksPeer: false,
  examples: ['skein login LINK', 'skein login https://skein.example.org'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    if (args.positionals.length !== 1) throw wrongUsage('Specify one link.', 'login');
    const link = await openLink(args.positionals[0]!);
    const usual = usualLoginFile(terminal.home);
    const path = resolve(terminal.directory, args.text('kubeconfig') ?? usual);
    prepareFile(path, link);
    const { who, current, contexts } =
      link.invitation === undefined
        ? await loginByProvider(invocation, link, path)
        : await redeemInvitation(link, link.invitation, (note) => terminal.err(`${note}\n`));
    writeFileAtomicSync(path, kubeconfigText(current, contexts, LOGIN_USER));
    const readers = path === usual ? 'kubectl' : 'skein and kubectl';
    terminal.out(`Signed in as ${who}.\nFor ${readers}: export KUBECONFIG=${path}\n`);
  },
};

export const loginTokenCommand: Command = {
  name: 'login token',
  summary:
    'Print a fresh OIDC token as an ExecCredential; the kubeconfig of `skein login` runs this',
  usage: 'FILE',
  flags: {},
  asksPeer: false,
  run: async ({ args, terminal }) => {
    if (args.positionals.length !== 1) throw wrongUsage('Specify one file.', 'login token');
    const session = await freshSession(resolve(terminal.directory, args.positionals[0]!));
    const expirationTimestamp = new Date(session.expiresAtMs).toISOString();
    const status = { token: session.idToken, expirationTimestamp };
    terminal.out(
      `${JSON.stringify({ apiVersion: EXEC_VERSION, kind: 'ExecCredential', status })}\n`,
    );
  },
};
