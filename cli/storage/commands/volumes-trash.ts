// `skein volumes trash`, `undelete` and `purge`: list deleted volumes, give one a claim again, and erase them.

import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { confirm } from '../../shell/confirmation.ts';
import { agoText } from '../../shell/ages.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import {
  claimOfCopy,
  contentText,
  placeOf,
  readTrash,
  unknownText,
  copiesIn,
  copyLine,
} from '../deleted-volumes.ts';
import type { Copy } from '../deleted-volumes.ts';
import { undeleteVolume } from '../undeletion.ts';
import { type PurgeSelection, purgeVolumes, setRetention } from '../trash-erasure.ts';
import type { TrashSettings } from '../../../actors/index.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';
import { claimNameOf, openTrashContext } from '../volume-flags.ts';
import { expectNoArguments, secondsFlag } from '../../shell/argument-checks.ts';

const DEFAULT_TIMEOUT = '2m';

const durationText = (seconds: number): string =>
  agoText(new Date(0).toISOString(), seconds * 1_000);

function periodText(zone: string, { spec: { keepSeconds } }: TrashSettings): string {
  const subject = zone === '' ? 'Machines' : `The machines of zone ${zone}`;
  return keepSeconds === 0
    ? `${subject} erase deleted volumes at once.\n`
    : `${subject} keep deleted volumes for ${durationText(keepSeconds)}, while their disks have space.\n`;
}

/** Throws unless the user agrees. */
async function confirmErasure(
  { args, terminal }: Invocation,
  copies: readonly Copy[],
): Promise<void> {
  if (args.isSet('yes') === true) return;
  terminal.err(copies.map(copyLine).join(''));
  if (!terminal.isInteractive)
    throw wrongUsage(
      'This would erase these copies permanently. To do so without a terminal, add --yes.',
    );
  await confirm(terminal, 'This erases the data permanently. Type yes to continue: ');
}

async function setPeriod(invocation: Invocation): Promise<void> {
  const { args, terminal } = invocation;
  if (args.text('namespace') !== undefined)
    throw wrongUsage('--keep applies to all namespaces: leave -n out.');
  const keepSeconds =
    args.text('keep') === 'off' ? 0 : secondsFlag(args, 'keep', '', { allowsZero: true });
  const { results, failures } = await setRetention(
    await openTrashContext(invocation),
    keepSeconds,
    (copies) => confirmErasure(invocation, copies),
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
    const { args, terminal } = invocation;
    const format = outputFormat(args.text('output'));
    expectNoArguments(args, 'Give no argument. `skein delete pvc` deletes a volume.');
    if (args.text('keep') !== undefined) return setPeriod(invocation);
    const context = await openTrashContext(invocation);
    const trash = await readTrash(context);
    const items = copiesIn(trash, args.text('namespace')).toSorted((a, b) =>
      claimOfCopy(a).localeCompare(claimOfCopy(b)),
    );
    terminal.err(unknownText(trash));
    if (format === 'json' || format === 'yaml') {
      const list = { kind: 'DeletedVolumeList', apiVersion: 'skein.dev/v1', items };
      return terminal.out(formatValue(list, format));
    }
    const header = 'NAMESPACE NAME COPY CLASS SIZE MACHINE CONTENT DELETED EXPIRES'.split(' ');
    if (items.length > 0) return terminal.out(formatTable([header, ...items.map(rowOf)]));
    const settings = await context.client.api.trashSettings.get(ZONE_SETTINGS);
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
    const { args, terminal, session } = invocation;
    const [claim, ...more] = args.positionals.map(claimNameOf);
    if (claim === undefined || more.length > 0)
      throw wrongUsage('Specify one claim: `skein volumes trash` lists them.');
    const name = args.text('as') ?? claim;
    if (!/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/.test(name))
      throw wrongUsage(
        `${JSON.stringify(name)} is not the name of a claim: use a-z, 0-9, "-" and ".", and give the namespace with -n.`,
      );
    const timeoutMs = secondsFlag(args, 'timeout', DEFAULT_TIMEOUT, { allowsZero: true }) * 1_000;
    const { namespace } = await session();
    const options = { namespace, claim, name, id: args.text('copy'), timeoutMs };
    const copy = await undeleteVolume(await openTrashContext(invocation), options);
    terminal.out(
      typeof copy === 'string'
        ? `Claim ${namespace}/${name} exists, so nothing was changed. It was undeleted from copy ${copy}.\n`
        : `Claim ${namespace}/${name} has its data again, on ${placeOf(copy.zone, copy.status.node)}.\n`,
    );
  },
};

async function purgeSelection({ args, session }: Invocation): Promise<PurgeSelection> {
  const id = args.text('copy');
  const isAll = args.isSet('all') === true;
  if ([args.positionals.length > 0, id !== undefined, isAll].filter(Boolean).length !== 1)
    throw wrongUsage('Specify either claims, or --copy ID, or --all.');
  if (id !== undefined) return { type: 'copy', id };
  if (isAll) return { type: 'all', namespace: args.text('namespace') };
  const { namespace } = await session();
  return { type: 'claims', namespace, claims: args.positionals.map(claimNameOf) };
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
    const selection = await purgeSelection(invocation);
    await purgeVolumes(await openTrashContext(invocation), {
      selection,
      confirm: (copies) => confirmErasure(invocation, copies),
      onFailure: invocation.report,
    });
  },
};
