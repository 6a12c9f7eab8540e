// Reads the kubeconfig: finds the file, the peer to ask, and the certificate to use.

import { existsSync, realpathSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { CommandFailure, EXIT, refused } from '../../shell/failure.ts';
import { CREDENTIAL_VARIABLE, decodeCredential } from './credential-variable.ts';
import { checkFolderKubeconfig } from './folder-kubeconfig.ts';
import { readKubeconfigs, type Kubeconfig, type PeerAccess } from './kubeconfig-file.ts';
import type { Terminal } from '../../shell/terminal.ts';

export type { Kubeconfig, PeerAccess } from './kubeconfig-file.ts';
export { readKubeconfig, readKubeconfigs } from './kubeconfig-file.ts';

/** The default data directory of a peer. */
export const defaultDataDirectory = ({ isRoot, home }: Pick<Terminal, 'isRoot' | 'home'>): string =>
  isRoot ? '/var/lib/skein' : join(home, '.local', 'share', 'skein');

type Surroundings = Pick<Terminal, 'environment' | 'directory' | 'home' | 'isRoot'>;

/** The files of the KUBECONFIG variable, which kubectl uses too. */
const usualFiles = ({ environment, directory }: Surroundings): readonly string[] =>
  (environment['KUBECONFIG'] ?? '')
    .split(delimiter)
    .filter((path) => path !== '')
    .map((path) => resolve(directory, path));

const kubeconfigIn = (directory: string): string => join(directory, '.skein', 'kubeconfig');

/** Whether --kubeconfig, SKEIN_CREDENTIAL or SKEIN_KUBECONFIG gives the kubeconfig. */
const isNamed = (flag: string | undefined, { environment }: Surroundings): boolean =>
  flag !== undefined ||
  environment[CREDENTIAL_VARIABLE] !== undefined ||
  (environment['SKEIN_KUBECONFIG'] ?? '') !== '';

/** The kubeconfig of the current folder, if that is chosen although the user has neither named it nor signed in with it. */
export function folderKubeconfig(
  flag: string | undefined,
  surroundings: Surroundings,
): string | undefined {
  const { directory, home } = surroundings;
  const path = kubeconfigIn(directory);
  if (isNamed(flag, surroundings) || !existsSync(path)) return undefined;
  const isHome = existsSync(home) && realpathSync(home) === realpathSync(directory);
  return isHome || usualFiles(surroundings).includes(path) ? undefined : path;
}

/** The default places of the kubeconfig, in the order in which they are tried. */
export function kubeconfigPaths(surroundings: Surroundings): readonly string[] {
  const { directory, home } = surroundings;
  return [
    kubeconfigIn(directory),
    kubeconfigIn(home),
    ...usualFiles(surroundings),
    join(defaultDataDirectory(surroundings), 'kubeconfig'),
    join(home, '.kube', 'config'),
  ];
}

/**
 * Chooses the kubeconfig. Throws if a named file does not exist, if that of the current folder is not harmless, or with
 * advice if no kubeconfig is found.
 */
export function chooseKubeconfig(flag: string | undefined, surroundings: Surroundings): string {
  const { environment, directory } = surroundings;
  const variable = environment['SKEIN_KUBECONFIG'];
  const named = flag ?? (variable === '' ? undefined : variable);
  if (named !== undefined) {
    const path = resolve(directory, named);
    if (existsSync(path)) return path;
    const by = flag === undefined ? 'SKEIN_KUBECONFIG' : '--kubeconfig';
    throw refused(`${by} is set to ${path}, which does not exist.`);
  }
  const inFolder = folderKubeconfig(flag, surroundings);
  if (inFolder !== undefined) checkFolderKubeconfig(inFolder);
  const found = kubeconfigPaths(surroundings).find((path) => existsSync(path));
  if (found !== undefined) return found;
  throw new CommandFailure(
    EXIT.unreachable,
    'No kubeconfig was found, so no peer is known. Create a cluster with `skein machines add HOST` or `skein up`, sign in with `skein login LINK`, or specify the ' +
      'file that a peer wrote with --kubeconfig FILE or SKEIN_KUBECONFIG.',
  );
}

/** The kubeconfig files to use. If KUBECONFIG lists several files, all are used. */
export function chooseKubeconfigs(
  flag: string | undefined,
  surroundings: Surroundings,
): readonly string[] {
  const chosen = chooseKubeconfig(flag, surroundings);
  const usual = isNamed(flag, surroundings)
    ? []
    : usualFiles(surroundings).filter((path) => existsSync(path));
  return usual.includes(chosen) ? [...new Set(usual)] : [chosen];
}

/** The kubeconfig that a command uses. */
export function loadKubeconfig(flag: string | undefined, surroundings: Surroundings): Kubeconfig {
  const credential = flag === undefined ? surroundings.environment[CREDENTIAL_VARIABLE] : undefined;
  return credential === undefined
    ? readKubeconfigs(chooseKubeconfigs(flag, surroundings))
    : decodeCredential(credential);
}

/** The peers to ask, the best first. */
export interface Choice {
  readonly peers: readonly PeerAccess[];
  /** True when the user named the peer: then no other peer is tried. */
  readonly isExplicit: boolean;
  /** A peer name that the kubeconfig lacks; its address must be looked up at another peer. */
  readonly unknownName?: string;
}

const DEFAULT_API_PORT = 6443;

/** Converts `HOST`, `HOST:PORT`, `[::1]:PORT` or an https URL to the server's URL; undefined for a bare name. */
export function serverOf(peer: string): string | undefined {
  if (/^https?:\/\//.test(peer)) {
    if (peer.startsWith('http://')) {
      throw refused(`--peer ${peer}: peers serve only HTTPS. Use https://… or HOST:PORT.`);
    }
    if (!URL.canParse(peer)) throw refused(`--peer ${peer} is not a URL.`);
    return new URL(peer).origin;
  }
  if (!/[.:]/.test(peer) && peer !== 'localhost') return undefined;
  const isBareIpv6 = /^[0-9a-f:]+$/i.test(peer) && peer.split(':').length > 2;
  const hasPort = !isBareIpv6 && /:\d+$/.test(peer);
  const host = isBareIpv6 ? `[${peer}]` : peer;
  const server = `https://${host}${hasPort ? '' : `:${DEFAULT_API_PORT}`}`;
  if (!URL.canParse(server)) {
    throw refused(`--peer ${peer} is not an address. Use HOST:PORT, https://HOST:PORT or a name.`);
  }
  return server;
}

function contextOf(file: Kubeconfig, context: string | undefined): PeerAccess {
  const wanted = context ?? file.currentContext;
  const found = file.peers.find(({ name }) => name === wanted);
  if (found !== undefined) return found;
  const failure = file.dead?.get(wanted);
  if (failure !== undefined) throw failure;
  const names = file.peers.map(({ name }) => name).join(', ');
  if (wanted === '') {
    throw refused(`${file.path} has no current context. Specify one with --context: ${names}.`);
  }
  throw refused(`${file.path} has no context ${JSON.stringify(wanted)}. It has: ${names}.`);
}

/** Peers with the same certificate authority belong to the same cluster. */
const isSameCluster = (one: PeerAccess, other: PeerAccess): boolean =>
  one.authority !== undefined && one.authority === other.authority;

/** Whether the current context of these files is in the same cluster as `peer`. */
function namesClusterOf(paths: readonly string[], peer: PeerAccess): boolean {
  try {
    const other = contextOf(readKubeconfigs(paths), undefined);
    return peer.authority === undefined ? peer.server === other.server : isSameCluster(peer, other);
  } catch {
    // A file that cannot be used names no cluster, and the user still expects it to be used.
    return false;
  }
}

/** Says which cluster is used and why, if KUBECONFIG or a login names another one that comes later in the order. */
export function precedenceNote(
  flag: string | undefined,
  surroundings: Surroundings,
  peer: PeerAccess,
): string | undefined {
  if (isNamed(flag, surroundings)) return undefined;
  const chosen = chooseKubeconfig(flag, surroundings);
  const usual = usualFiles(surroundings).filter((path) => existsSync(path));
  if (usual.includes(chosen)) return undefined;
  const isInFolder = folderKubeconfig(flag, surroundings) !== undefined;
  const logins = isInFolder ? [kubeconfigIn(surroundings.home)].filter(existsSync) : [];
  const other = [usual, logins].find((paths) => paths.length > 0 && !namesClusterOf(paths, peer));
  if (other === undefined) return undefined;
  const source = isInFolder ? "the current folder's kubeconfig" : 'the login';
  const rival = other === usual ? 'KUBECONFIG' : 'the login';
  return (
    `Using ${peer.server} from ${chosen}, because ${source} comes before ${rival}, which names another cluster. ` +
    `For that one, set SKEIN_KUBECONFIG=${other[0]}.`
  );
}

/** Chooses by --context and --peer; without them, the current context first, then other peers of the same cluster. */
export function choosePeers(
  file: Kubeconfig,
  { context, peer }: { readonly context?: string | undefined; readonly peer?: string | undefined },
): Choice {
  if (peer !== undefined) {
    const byName = file.peers.find(({ name }) => name === peer);
    if (byName !== undefined) return { peers: [byName], isExplicit: true };
    const own = contextOf(file, context);
    const server = serverOf(peer);
    if (server !== undefined) {
      const known = file.peers.find((one) => one.server === server);
      return { peers: [known ?? { ...own, name: peer, server }], isExplicit: true };
    }
    const fellows = file.peers.filter((one) => one !== own && isSameCluster(one, own));
    return { peers: [own, ...fellows], isExplicit: true, unknownName: peer };
  }
  const chosen = contextOf(file, context);
  const isExplicit = context !== undefined;
  if (isExplicit) return { peers: [chosen], isExplicit };
  const fellows = file.peers.filter((one) => one !== chosen && isSameCluster(one, chosen));
  return { peers: [chosen, ...fellows], isExplicit };
}
