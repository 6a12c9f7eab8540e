// Finds the cluster to which `skein machines add` adds. A cluster that cannot be reached never counts as none.

import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { askOnce } from '../access/sign-in-link.ts';
import { portsOf } from '../client/command-ports.ts';
import { CREDENTIAL_VARIABLE } from '../client/kubeconfig/credential-variable.ts';
import {
  folderKubeconfig,
  kubeconfigPaths,
  readKubeconfig,
  type Kubeconfig,
  type PeerAccess,
} from '../client/kubeconfig/kubeconfig.ts';
import { usualLoginFile } from '../client/kubeconfig/login-files.ts';
import { readLoginFile } from '../client/login/book-file.ts';
import type { Session } from '../client/session.ts';
import { asFailure, CommandFailure, isForbidden, refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { originOf, type Origin } from './kubeconfig-origin.ts';
import { quote } from './ssh.ts';

const VERSION_TIMEOUT_MS = 3_000;

export interface ClusterChoice {
  /** The file that the user has named. If it does not exist, it gets the login of a new cluster. */
  readonly kubeconfig: string | undefined;
  /** Whether --context or --peer names a cluster. */
  readonly isPeerNamed: boolean;
  /** Called only if this computer knows a cluster. */
  readonly openCluster: () => Promise<Session>;
}

/** A login that was interrupted leaves an empty file. */
const hasContent = (path: string): boolean => existsSync(path) && readFileSync(path).length > 0;

/** Sends no credentials, and runs none of the kubeconfig's programs. */
async function askOrigin(terminal: Terminal, access: PeerAccess): Promise<Origin> {
  const { name, server, namespace } = access;
  try {
    const { gitVersion = '' } = await askOnce<{ readonly gitVersion?: string }>(
      { name, server, namespace, skipVerification: true },
      { path: '/version', timeoutMs: VERSION_TIMEOUT_MS },
      portsOf(terminal),
    );
    return gitVersion.includes('skein') ? 'skein' : 'other';
  } catch (error) {
    // A peer whose administrators hide its version responds with 401, never with 403.
    return isForbidden(error) ? 'other' : originOf(access);
  }
}

function readIfUsable(path: string): Kubeconfig | undefined {
  try {
    return readKubeconfig(path);
  } catch {
    // It has no usable context.
    return undefined;
  }
}

async function isOfOtherClusters(terminal: Terminal, path: string): Promise<boolean> {
  const file = readIfUsable(path);
  if (file === undefined) return !/\bskein-(admin|login)\b/.test(readFileSync(path, 'utf8'));
  if (file.peers.some((access) => originOf(access) === 'skein')) return false;
  const current = file.peers.find(({ name }) => name === file.currentContext);
  return current === undefined || (await askOrigin(terminal, current)) === 'other';
}

/** The first kubeconfig that may be of a Skein cluster. */
async function findKubeconfig(
  terminal: Terminal,
  choice: ClusterChoice,
): Promise<string | undefined> {
  if (choice.kubeconfig !== undefined)
    return [resolve(terminal.directory, choice.kubeconfig)].find(hasContent);
  const own = [folderKubeconfig(undefined, terminal), usualLoginFile(terminal.home)];
  for (const path of kubeconfigPaths(terminal).filter(hasContent))
    if (own.includes(path) || choice.isPeerNamed || !(await isOfOtherClusters(terminal, path)))
      return path;
  return undefined;
}

function adviceFor(terminal: Terminal, path: string, { kubeconfig }: ClusterChoice): string {
  if (path === folderKubeconfig(kubeconfig, terminal))
    return 'That is the cluster of this folder, such as that of `npm start`. Run this command in another folder.';
  const login = usualLoginFile(terminal.home);
  const another = `To create another cluster, name a new file for its login with --kubeconfig ${hasContent(login) ? 'FILE' : `${quote(login)}, which later commands find by themselves`}.`;
  return readLoginFile(path) === undefined
    ? another
    : `To sign in again, name a running member of that cluster among the machines. ${another}`;
}

/** Refuses if the command would ask another cluster than the Skein cluster that this file has. */
function checkChosen(terminal: Terminal, path: string, choice: ClusterChoice): void {
  const file = readIfUsable(path);
  const ofSkein = file?.peers.filter((access) => originOf(access) === 'skein') ?? [];
  if (choice.isPeerNamed || ofSkein.length === 0) return;
  const current = ofSkein.find(({ name }) => name === file?.currentContext);
  const isFirst =
    choice.kubeconfig !== undefined || kubeconfigPaths(terminal).find(hasContent) === path;
  if (isFirst && current !== undefined) return;
  throw refused(
    `${path} has a Skein cluster, but the current context is of another cluster. To add to it, give --kubeconfig ${quote(path)} --context ${quote((current ?? ofSkein[0]!).name)}.\n${adviceFor(terminal, path, choice)}`,
  );
}

/** Undefined if this computer knows no Skein cluster, or --kubeconfig names a new file. A failure if its login does not work. */
export async function currentCluster(
  terminal: Terminal,
  choice: ClusterChoice,
): Promise<Session | CommandFailure | undefined> {
  const hasCredential =
    choice.kubeconfig === undefined && terminal.environment[CREDENTIAL_VARIABLE] !== undefined;
  const path = hasCredential ? CREDENTIAL_VARIABLE : await findKubeconfig(terminal, choice);
  if (path === undefined) return undefined;
  if (!hasCredential) checkChosen(terminal, path, choice);
  try {
    const opened = await choice.openCluster();
    await opened.client.api.peerStatuses.get('self');
    return opened;
  } catch (error) {
    const { exitCode, message } = asFailure(error);
    const failure = new CommandFailure(
      exitCode,
      `Machines are added to the cluster of ${path}, which cannot be used: ${message}\n${adviceFor(terminal, path, choice)}`,
    );
    if (readLoginFile(path) !== undefined) return failure;
    throw failure;
  }
}
