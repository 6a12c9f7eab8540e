// Turns an invitation, or a sign-in at the cluster's OIDC provider, into a kubeconfig.

import { existsSync, mkdirSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isSea } from 'node:sea';
import {
  LOGIN_USER,
  isLoginText,
  sessionFileOf,
  usualLoginFile,
} from '../client/kubeconfig/login-files.ts';
import { type OpenedLink, openLink, withPeer } from './sign-in-link.ts';
import type { Terminal } from '../shell/terminal.ts';
import { kubeconfigText } from '../client/kubeconfig/kubeconfig-text.ts';
import { openBrowser } from '../shell/open-browser.ts';
import { redeemInvitation } from './invited-login.ts';
import { refused } from '../shell/failure.ts';
import { saveSession, signInAtProvider } from './oidc-login.ts';
import { writeFileAtomicSync } from '../../runtime/index.ts';
import { readKubeconfig, type PeerAccess } from '../client/kubeconfig/kubeconfig.ts';
import { portsOf } from '../client/command-ports.ts';

export const EXEC_VERSION = 'client.authentication.k8s.io/v1';
export const OIDC_RETURN_PORT = 8_000;

export interface LoginOptions {
  readonly link: string;
  /** Default: ~/.skein/kubeconfig. */
  readonly file?: string | undefined;
  /** The OIDC provider. Default: the first that is for people. */
  readonly issuer?: string | undefined;
  readonly port?: number | undefined;
}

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
  terminal: Terminal,
  options: LoginOptions,
  { entry, issuers }: OpenedLink,
  path: string,
): ReturnType<typeof redeemInvitation> {
  const issuer = options.issuer ?? issuers[0];
  if (issuer === undefined) {
    throw refused(
      'The link has no invitation, and the cluster has no OIDC provider for people: ask for a link from `skein user invite`.',
    );
  }
  const show = (url: string): void => {
    terminal.err(`Sign in with your browser:\n  ${url}\n`);
    if (terminal.isInteractive) void openBrowser(url, process.platform);
  };
  const port = options.port ?? OIDC_RETURN_PORT;
  const session = await signInAtProvider({ entry, issuer }, { ...terminal, port, show });
  const file = sessionFileOf(path);
  saveSession(file, session);
  const { status } = await withPeer({ ...entry, token: session.idToken }, ({ api }) =>
    api.selfSubjectReviews.create({}),
  );
  const program = {
    command: process.execPath,
    args: [...(isSea() ? [] : [realpathSync(process.argv[1]!)]), 'login', 'token', file],
    environment: {},
    apiVersion: EXEC_VERSION,
    installHint: 'Run `skein login` again.',
  };
  const current = { ...entry, program };
  return { who: status?.userInfo?.username ?? '', current, contexts: [current] };
}

export async function logIn(terminal: Terminal, options: LoginOptions): Promise<void> {
  const ports = portsOf(terminal);
  const link = await openLink(options.link, ports);
  const usual = usualLoginFile(terminal.home);
  const path = resolve(terminal.directory, options.file ?? usual);
  prepareFile(path, link);
  const { who, current, contexts } =
    link.invitation === undefined
      ? await loginByProvider(terminal, options, link, path)
      : await redeemInvitation(link, link.invitation, (note) => terminal.err(`${note}\n`), ports);
  writeFileAtomicSync(path, kubeconfigText(current, contexts, LOGIN_USER));
  const readers = path === usual ? 'kubectl' : 'skein and kubectl';
  terminal.out(`Signed in as ${who}.\nFor ${readers}: export KUBECONFIG=${path}\n`);
}
