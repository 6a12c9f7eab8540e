// `skein volumes trash`, `undelete` and `purge`: list deleted volumes, give one a claim again, and erase them.

import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import { eachOf, namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { confirm } from '../../shell/confirmation.ts';
import { agoText, parseSeconds } from '../../shell/durations.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import {
  askZones,
  claimOfCopy,
  contentText,
  copyText,
  copyWithId,
  isCopyOf,
  pathOfCopy,
  placeOf,
  readTrash,
  unknownText,
  zoneOfCopy,
} from '../deleted-volumes.ts';
import type { Copy, Trash } from '../deleted-volumes.ts';
import { undeleteVolume } from '../undeletion.ts';
import { skeinPath } from '../volume-reports.ts';

const SETTINGS_PATH = skeinPath('', 'trashsettings');
const DEFAULT_TIMEOUT = '2m';
const ERASE_TIMEOUT_MS = 600_000;

interface TrashSettings {
  readonly spec: { readonly keepSeconds: number };
}

const durationText = (seconds: number): string =>
  agoText(new Date(0).toISOString(), seconds * 1_000);

function secondsOf({ args, command }: Invocation, flag: string, fallback = ''): number {
  const text = args.text(flag) ?? fallback;
  const seconds = parseSeconds(text);
  if (seconds !== undefined) return seconds;
  throw wrongUsage(
    `--${flag} ${JSON.stringify(text)} is not a duration: write it like 90s, 12h or 7d.`,
    command.name,
  );
}

const claimsOf = ({ args }: Invocation): readonly string[] =>
  args.positionals.map((claim) => claim.replace(/^(pvc|persistentvolumeclaims?)\//, ''));

const inNamespace = ({ copies }: Trash, namespace: string | undefined): readonly Copy[] =>
  copies.filter(({ status }) => namespace === undefined || status.origin?.namespace === namespace);

function periodText(zone: string, { spec: { keepSeconds } }: TrashSettings): string {
  const subject = zone === '' ? 'Machines' : `The machines of zone ${zone}`;
  return keepSeconds === 0
    ? `${subject} erase deleted volumes at once.\n`
    : `${subject} keep deleted volumes for ${durationText(keepSeconds)}, while their disks have space.\n`;
}

const copyLine = (copy: Copy): string => `${claimOfCopy(copy)}: ${copyText(copy)}\n`;

/** Throws unless the user agrees, or there is nothing to erase. */
async function confirmErasure(
  { args, terminal, command }: Invocation,
  copies: readonly Copy[],
): Promise<void> {
  if (copies.length === 0 || args.isSet('yes') === true) return;
  terminal.err(copies.map(copyLine).join(''));
  if (!terminal.isInteractive)
    throw wrongUsage(
      'This would erase these copies permanently. To do so without a terminal, add --yes.',
      command.name,
    );
  await confirm(terminal, 'This erases the data permanently. Type yes to continue: ');
}

async function setPeriod(invocation: Invocation): Promise<void> {
  const { args, terminal, command } = invocation;
  if (args.text('namespace') !== undefined)
    throw wrongUsage('--keep applies to all namespaces: leave -n out.', command.name);
  const keepSeconds = args.text('keep') === 'off' ? 0 : secondsOf(invocation, 'keep');
  const expiring = (await readTrash(invocation)).copies.filter(
    ({ status, listedMs }) =>
      status.hasData && listedMs - Date.parse(status.deletedAt) >= keepSeconds * 1_000,
  );
  await confirmErasure(invocation, expiring);
  const body = { apiVersion: 'skein.dev/v1', kind: 'TrashSettings', spec: { keepSeconds } };
  const { results, failures } = await askZones(invocation, (client) =>
    client.json<TrashSettings>({ method: 'POST', path: SETTINGS_PATH, body }),
  );
  for (const { zone, value } of results) terminal.out(periodText(zone, value));
  for (const failure of failures) terminal.err(`Nothing was changed in ${failure}\n`);
  if (failures.length > 0)
    throw refused('Run this command as an administrator of those zones, too.');
}

function rowOf(copy: Copy): readonly string[] {
  const { id, origin, volume, storageClassName, size, node, deletedAt } = copy.status;
  return [
    origin?.namespace ?? '-',
    origin?.claim ?? (volume || '-'),
    id,
    storageClassName,
    size,
    placeOf(copy.zone, node),
    contentText(copy),
    `${agoText(deletedAt, copy.listedMs)} ago`,
    durationText(copy.status.remainingSeconds),
  ];
}

export const volumesTrashCommand: Command = {
  name: 'volumes trash',
  summary: 'List the deleted volumes that machines still keep, or set for how long they do',
  usage: '',
  flags: {
    namespace: { ...namespaceFlag['namespace']!, help: 'only this namespace (default: all)' },
    keep: {
      value: 'DURATION',
      help: 'keep deleted volumes this long, such as 3d, and erase older ones; `off` keeps none',
    },
    yes: { help: 'do not ask before --keep erases older copies' },
    'all-namespaces': { short: 'A', help: 'all namespaces, as without -n' },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: ['skein volumes trash -n shop', 'skein volumes trash --keep 14d'],
  run: async (invocation) => {
    const { args, terminal, command, session } = invocation;
    const format = outputFormat(args.text('output'), command.name);
    if (args.positionals.length > 0)
      throw wrongUsage('Give no argument. `skein delete pvc` deletes a volume.', command.name);
    if (args.text('keep') !== undefined) return setPeriod(invocation);
    const trash = await readTrash(invocation);
    const items = inNamespace(trash, args.text('namespace')).toSorted((a, b) =>
      claimOfCopy(a).localeCompare(claimOfCopy(b)),
    );
    terminal.err(unknownText(trash));
    if (format === 'json' || format === 'yaml') {
      const list = { kind: 'DeletedVolumeList', apiVersion: 'skein.dev/v1', items };
      return terminal.out(formatValue(list, format));
    }
    const header = 'NAMESPACE NAME COPY CLASS SIZE MACHINE CONTENT DELETED EXPIRES'.split(' ');
    if (items.length > 0) return terminal.out(formatTable([header, ...items.map(rowOf)]));
    const { client } = await session();
    const settings = await client.json<TrashSettings>({ path: `${SETTINGS_PATH}/zone` });
    const where = trash.unknown.length > 0 ? ' on the machines that responded' : '';
    return terminal.err(`No deleted volumes were found${where}. ${periodText('', settings)}`);
  },
};

export const volumesUndeleteCommand: Command = {
  name: 'volumes undelete',
  summary: 'Give a deleted volume a claim again, with the newest data that any machine keeps',
  usage: 'CLAIM',
  flags: {
    copy: { value: 'ID', help: 'take this copy from `skein volumes trash` instead of the newest' },
    as: { value: 'NAME', help: 'give the new claim another name' },
    timeout: { value: 'DURATION', help: `how long to wait (default: ${DEFAULT_TIMEOUT})` },
    ...namespaceFlag,
  },
  asksPeer: true,
  examples: [
    'skein volumes undelete db-data -n shop',
    'skein volumes undelete db-data -n shop --copy 4f1c09ab27 --as db-yesterday',
  ],
  run: async (invocation) => {
    const { args, terminal, command, session } = invocation;
    const [claim, ...more] = claimsOf(invocation);
    if (claim === undefined || more.length > 0)
      throw wrongUsage('Specify one claim: `skein volumes trash` lists them.', command.name);
    const name = args.text('as') ?? claim;
    if (!/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/.test(name))
      throw wrongUsage(
        `${JSON.stringify(name)} is not the name of a claim: use a-z, 0-9, "-" and ".", and give the namespace with -n.`,
        command.name,
      );
    const timeoutMs = secondsOf(invocation, 'timeout', DEFAULT_TIMEOUT) * 1_000;
    const { namespace } = await session();
    const options = { namespace, claim, name, id: args.text('copy'), timeoutMs };
    const { zone, status } = await undeleteVolume(invocation, options);
    terminal.out(
      `Claim ${namespace}/${name} has its data again, on ${placeOf(zone, status.node)}.\n`,
    );
  },
};

/** The copies that the arguments of `skein volumes purge` name. */
async function copiesToPurge(invocation: Invocation, trash: Trash): Promise<readonly Copy[]> {
  const { args, session } = invocation;
  const id = args.text('copy');
  if (id !== undefined) return [copyWithId(trash, id)];
  if (args.isSet('all') === true) return inNamespace(trash, args.text('namespace'));
  const { namespace } = await session();
  return [...new Set(claimsOf(invocation))].flatMap((claim) => {
    const copies = trash.copies.filter((copy) => isCopyOf(copy, namespace, claim));
    if (copies.length > 0) return copies;
    throw refused(
      `The trash has no known copy of claim ${namespace}/${claim}, so nothing was erased. \`skein volumes trash\` lists what it has.`,
    );
  });
}

export const volumesPurgeCommand: Command = {
  name: 'volumes purge',
  summary: 'Erase deleted volumes from the trash of all machines now',
  usage: '[CLAIM…]',
  flags: {
    copy: { value: 'ID', help: 'only this copy from `skein volumes trash`' },
    all: { help: 'all deleted volumes; with -n, those of that namespace' },
    yes: { help: 'do not ask' },
    ...namespaceFlag,
  },
  asksPeer: true,
  examples: ['skein volumes purge db-data -n shop', 'skein volumes purge --all --yes'],
  run: async (invocation) => {
    const { args, terminal, command } = invocation;
    const isOneCopy = args.text('copy') !== undefined;
    const choices = [args.positionals.length > 0, isOneCopy, args.isSet('all') === true];
    if (choices.filter(Boolean).length !== 1)
      throw wrongUsage('Specify either claims, or --copy ID, or --all.', command.name);
    const trash = await readTrash(invocation);
    terminal.err(unknownText(trash));
    const copies = await copiesToPurge(invocation, trash);
    if (copies.length === 0) terminal.err('No deleted volumes were found.\n');
    await confirmErasure(invocation, copies);
    await eachOf(invocation, copies, async (copy) => {
      const { hasData, undeletingAs = '' } = copy.status;
      const [namespace, name] = undeletingAs.split('/');
      if (!hasData)
        throw refused(
          `Copy ${copy.status.id} was not erased: its data has gone back to claim ${undeletingAs}. Finish that with \`skein volumes undelete ${name} -n ${namespace}\`, and then delete the claim.`,
        );
      const request = { method: 'DELETE', path: pathOfCopy(copy), timeoutMs: ERASE_TIMEOUT_MS };
      await zoneOfCopy(trash, copy).client.json(request);
      terminal.out(`erased ${copyLine(copy)}`);
    });
    if (trash.unknown.length > 0 && !isOneCopy)
      throw refused('Other copies may remain. Repeat this command when all machines respond.');
  },
};
