// Finds the candidates for completion at the cursor: commands, flags, and names from the cluster.

import { flagsOf } from '../arguments.ts';
import { peerFlags, type Command } from '../command.ts';
import type { Client } from '../../client/client.ts';
import { chooseKubeconfig, readKubeconfig } from '../../client/kubeconfig/kubeconfig.ts';
import { pathOf, type Resource } from '../../client/resources.ts';
import { openSession, type Session } from '../../client/session.ts';
import type { Terminal } from '../terminal.ts';
import type { ApiList } from '../../client/watch.ts';
import { readTyped, type TypedLine } from './typed-line.ts';
import { withQuery } from '../../client/api/collection.ts';

/** Stands for file names, which the shell completes itself. */
export const FILES = ':files';

/** The most names that are offered for one kind. */
const NAMES_LIMIT = 500;
const FORMATS = ['json', 'yaml', 'name', 'wide', 'jsonpath=', 'custom-columns='];

async function namesOf(client: Client, resource: Resource, namespace: string): Promise<string[]> {
  const path = withQuery(pathOf(resource, namespace), { limit: NAMES_LIMIT });
  const accept =
    'application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io,application/json';
  const { items } = await client.json<ApiList>({ path, accept });
  return items.map(({ metadata }) => metadata?.name ?? '');
}

const kindNames = async ({ resources }: Session): Promise<string[]> => {
  const { all } = await resources();
  return all.filter(({ verbs }) => verbs.includes('list')).map(({ plural }) => plural);
};

/** After `KIND/`, the names of this kind follow in the same word. */
async function slashedNames(session: Session, current: string): Promise<string[]> {
  const kind = current.slice(0, current.indexOf('/'));
  const resource = (await session.resources()).named(kind);
  const names = await namesOf(session.client, resource, session.namespace);
  return names.map((name) => `${kind}/${name}`);
}

async function namesOfKind(session: Session, kind: string): Promise<string[]> {
  const resource = (await session.resources()).named(kind);
  return namesOf(session.client, resource, session.namespace);
}

/** The usage text of a command shows which argument stands where: `KIND [NAME…]`, `[POD | …]`, `nodes|pods`. */
async function positionalsOf(
  { usage }: Command,
  { positionals, current }: TypedLine,
  open: () => Promise<Session>,
): Promise<readonly string[]> {
  const [first = ''] = usage.replace(/^\[/, '').split(' ');
  const isFirst = positionals.length === 0;
  if (/^[a-z-]+(\|[a-z-]+)+$/.test(first)) {
    if (isFirst) return first.split('|');
    const isKind = ['nodes', 'pods'].includes(positionals[0]!);
    return isKind && positionals.length === 1 ? namesOfKind(await open(), positionals[0]!) : [];
  }
  if (first.startsWith('FILE')) {
    if (/^[./]/.test(current)) return [FILES];
    const pods = await namesOfKind(await open(), 'pods');
    return [...pods.map((name) => `${name}:`), FILES];
  }
  const session = await open();
  if (current.includes('/')) return slashedNames(session, current);
  if (first.startsWith('NODE')) return namesOfKind(session, 'nodes');
  if (first.startsWith('SERVICEACCOUNT'))
    return isFirst ? namesOfKind(session, 'serviceaccounts') : [];
  // A bare name means a pod first.
  if (/^\[?(POD|NAME \|)/.test(usage)) return isFirst ? namesOfKind(session, 'pods') : [];
  if (first.startsWith('deploy/')) {
    return (await namesOfKind(session, 'deployments')).map((name) => `deploy/${name}`);
  }
  if (!first.startsWith('KIND')) return [];
  const [kind = ''] = positionals;
  if (isFirst) return kindNames(session);
  return kind.includes('/') ? [] : namesOfKind(session, kind);
}

async function valuesOf(
  flag: string,
  command: Command | undefined,
  terminal: Terminal,
  line: TypedLine,
  open: () => Promise<Session>,
): Promise<readonly string[]> {
  const { value = '' } = (command === undefined ? peerFlags : flagsOf(command))[flag] ?? {};
  if (flag === 'namespace') return namesOfKind(await open(), 'namespaces');
  if (flag === 'output') return FORMATS;
  if (flag === 'dry-run') return ['client', 'server', 'none'];
  if (flag === 'context' || flag === 'peer') {
    const file = readKubeconfig(chooseKubeconfig(line.values.get('kubeconfig'), terminal));
    return file.peers.map(({ name }) => name);
  }
  return value.includes('FILE') ? [FILES] : [];
}

/** Completes command names of several words one word at a time. */
function commandWords(names: readonly string[], commands: readonly Command[]): readonly string[] {
  const lead = names.length === 0 ? '' : `${names.join(' ')} `;
  const all = commands.filter(({ name }) => name.startsWith(lead));
  return [...new Set(all.map(({ name }) => name.slice(lead.length).split(' ')[0]!))];
}

/** Candidates for the last word, each as a whole word. FILES means that the shell should add file names. */
export async function suggest(
  words: readonly string[],
  commands: readonly Command[],
  terminal: Terminal,
): Promise<readonly string[]> {
  const line = readTyped(words, commands);
  const { command, current, flag, before, isForeign, names, positionals } = line;
  if (isForeign) return [FILES];
  const text = (name: string): string | undefined => line.values.get(name);
  let opened: Promise<Session> | undefined;
  const open = (): Promise<Session> =>
    (opened ??= openSession({ text }, { ...terminal, err: () => undefined }));
  const find = async (): Promise<readonly string[]> => {
    if (flag !== undefined) return valuesOf(flag, command, terminal, line, open);
    if (command === undefined) return commandWords(names, commands);
    if (current.startsWith('-')) {
      const shown = Object.entries(flagsOf(command)).filter(([, { hidden }]) => hidden !== true);
      return shown.map(([name]) => `--${name}`);
    }
    const longer = positionals.length === 0 ? commandWords(names, commands) : [];
    const isGroup = longer.some((word) => word !== '');
    return isGroup ? longer : positionalsOf(command, line, open);
  };
  try {
    const found = await find();
    const fitting = [...new Set(found)].filter((one) => one === FILES || one.startsWith(current));
    return fitting.map((one) => (one === FILES ? one : before + one));
  } finally {
    (await opened?.catch(() => undefined))?.close();
  }
}
